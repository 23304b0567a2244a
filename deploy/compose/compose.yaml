# Three nodes, all of them voters, with Prometheus and Grafana. Only this machine can reach them.
# A write is acknowledged when two nodes have it on disk.
#
# The nodes need tokens. `make compose` creates one and starts the nodes, and docs/operating/installing.md#docker-compose
# has the steps for production.
#
# Grafana: http://127.0.0.1:3000  Prometheus: http://127.0.0.1:9090  `down --volumes` deletes everything.

name: likewise

x-image: &image
  image: ${LIKEWISE_IMAGE:-likewise:latest}
  build:
    context: ../..
    dockerfile: deploy/Dockerfile
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging: &logging
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

# The variables are in a file, so that a value under `environment` wins against them.
x-access: &access
  env_file: [access.env]

x-node: &node
  <<: [*image, *access]
  # Every node can be joined, so they start in any order, but only after the key exists.
  depends_on:
    key: {condition: service_completed_successfully}
  restart: unless-stopped
  # A stopping node completes its requests and replicates its last changes, which takes 20 s at most.
  stop_grace_period: 30s
  healthcheck:
    # Not in LIKEWISE_URL, because other commands in the container need the HTTP port.
    test: ["CMD", "/likewise", "health", "--url", "http://127.0.0.1:8081"]
    interval: 5s
    timeout: 5s
    retries: 3
    # A new cluster is ready after 10 s. A node with a lot of data reads its disk first.
    start_period: 60s

x-settings: &settings
  # For the health check and Prometheus. This port of the containers is not published.
  LIKEWISE_MONITORING: 0.0.0.0:8081
  LIKEWISE_CLUSTER: 0.0.0.0:9293
  LIKEWISE_CLUSTER_KEY_FILE: /keys/cluster.key
  LIKEWISE_JOIN: likes-1:9293,likes-2:9293,likes-3:9293
  LIKEWISE_VOTERS: likes-1,likes-2,likes-3
  LIKEWISE_LOG_FORMAT: json

services:
  # Creates the cluster key at the first start and keeps it afterwards. The volume is mounted on the data folder,
  # because it gets the owner of that folder in the image.
  key:
    <<: *image
    command: [keygen, --keep, /data/cluster.key]
    network_mode: none
    volumes: ["key:/data"]
    healthcheck: {disable: true}

  likes-1:
    <<: *node
    environment:
      <<: *settings
      LIKEWISE_NAME: likes-1
      LIKEWISE_ADVERTISE: likes-1:9293
      LIKEWISE_ADVERTISE_HTTP: 127.0.0.1:8081
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["likes-1:/data", "key:/keys:ro", "./access:/access:ro"]

  likes-2:
    <<: *node
    environment:
      <<: *settings
      LIKEWISE_NAME: likes-2
      LIKEWISE_ADVERTISE: likes-2:9293
      LIKEWISE_ADVERTISE_HTTP: 127.0.0.1:8082
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["likes-2:/data", "key:/keys:ro", "./access:/access:ro"]

  likes-3:
    <<: *node
    environment:
      <<: *settings
      LIKEWISE_NAME: likes-3
      LIKEWISE_ADVERTISE: likes-3:9293
      LIKEWISE_ADVERTISE_HTTP: 127.0.0.1:8083
    ports: ["127.0.0.1:8083:8080"]
    volumes: ["likes-3:/data", "key:/keys:ro", "./access:/access:ro"]

  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.5.0}
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=15d
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging: *logging
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      # A chart can't read files outside its folder, so the alerts and the dashboard are there.
      - ../helm/likewise/files/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/prometheus

  # Anonymous read-only access. There are no accounts, and so no default password.
  grafana:
    image: ${GRAFANA_IMAGE:-grafana/grafana:12.2.0}
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_AUTH_BASIC_ENABLED: "false"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/likewise.json
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: "false"
      GF_PLUGINS_PREINSTALL_DISABLED: "true"
    restart: unless-stopped
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging: *logging
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ../helm/likewise/files/likewise.json:/etc/grafana/dashboards/likewise.json:ro
      - grafana:/var/lib/grafana

volumes:
  key:
  likes-1:
  likes-2:
  likes-3:
  prometheus:
  grafana:
