global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: likewise
    static_configs:
      - targets: ["likes-1:8081", "likes-2:8081", "likes-3:8081"]
