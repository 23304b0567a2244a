# Rendered from deploy/helm/likewise with ci/everything-values.yaml by .ci/manifests.
---
# Source: likewise/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: likes
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: likewise
      app.kubernetes.io/instance: likewise
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: http
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: web
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: likewise-test
              app.kubernetes.io/instance: likewise
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: likewise
              app.kubernetes.io/instance: likewise
      ports:
        - port: cluster-tcp
        - port: cluster-udp
          protocol: UDP
  egress:
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: likewise
              app.kubernetes.io/instance: likewise
      ports:
        - port: 9293
        - port: 9293
          protocol: UDP
    - ports:
        - port: 4318
    - ports:
      - port: 443

---
# Source: likewise/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: likes
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
spec:
  maxUnavailable: 1
  # A node that is not ready serves no requests, so it must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: likewise
      app.kubernetes.io/instance: likewise

---
# Source: likewise/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: likes
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
  annotations:
    example.org/team: likes
automountServiceAccountToken: false

---
# Source: likewise/templates/configmap.yaml
# The next upgrade is checked against this record. No pod reads it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: likes-installed
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
data:
  LIKEWISE_ACCESS_LOG: "true"
  LIKEWISE_BUFFERS_MAX: 128MiB
  LIKEWISE_CLUSTER: '[::]:9293'
  LIKEWISE_CLUSTER_KEY_FILE: /etc/likewise/cluster/secret.key
  LIKEWISE_CLUSTER_NAME: likes
  LIKEWISE_CONNECTION_AGE_MAX: 10m
  LIKEWISE_CONNECTIONS_MAX: "1000000"
  LIKEWISE_CONSISTENCY: quorum
  LIKEWISE_CORS_ORIGINS: https://example.org,https://www.example.org
  LIKEWISE_DATA: /data
  LIKEWISE_DRAIN_DELAY: 5s
  LIKEWISE_DURABILITY: always
  LIKEWISE_ERASE_WITHIN: 12h
  LIKEWISE_EXPECT_NODES: "4"
  LIKEWISE_HTTP: '[::]:8080'
  LIKEWISE_IDLE_TIMEOUT: 11m
  LIKEWISE_JOIN: likes-nodes:9293
  LIKEWISE_JWKS_FILE: /etc/likewise/jwks/jwks.json
  LIKEWISE_JWT_AUDIENCE: likes,shop
  LIKEWISE_JWT_AUDIENCE_CLAIM: client_id
  LIKEWISE_JWT_ISSUER: https://issuer.example.org
  LIKEWISE_JWT_USER_CLAIM: uid
  LIKEWISE_LOG: info,likewise::node=debug
  LIKEWISE_LOG_FORMAT: json
  LIKEWISE_MEMORY_MAX: 900MiB
  LIKEWISE_RATE_LIMIT: "100"
  LIKEWISE_RATE_LIMIT_BURST: "200"
  LIKEWISE_TLS_CERTIFICATE_FILE: /etc/likewise/tls/tls.crt
  LIKEWISE_TLS_KEY_FILE: /etc/likewise/tls/tls.key
  LIKEWISE_TOKENS_FILE: /etc/likewise/tokens/tokens
  LIKEWISE_TRACE_ENDPOINT: http://collector.observability:4318
  LIKEWISE_TRACE_RATIO: "0.1"
  LIKEWISE_TRUSTED_PROXIES: 10.0.0.0/8
  LIKEWISE_VISITOR_CHANGES_PER_DAY: "20000"
  LIKEWISE_VISITOR_KINDS_MAX: "100"
  LIKEWISE_VISITOR_REQUESTS_MAX: "64"
  LIKEWISE_VISITOR_STREAMS_MAX: "16"
  LIKEWISE_VISITOR_WORK_PER_MINUTE: 2s
  LIKEWISE_VOTERS: likes-0,likes-1,likes-2,likes-3,likes-4

---
# Source: likewise/templates/grafana-dashboard.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: likes-dashboard
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
    grafana_dashboard: "1"
  annotations:
    grafana_folder: Likewise
data:
  likewise.json: |-
    {
      "uid": "likewise",
      "title": "Likewise",
      "description": "Health, traffic, replication and disk of a Likewise cluster. Each panel says what to do.",
      "tags": ["likewise"],
      "schemaVersion": 39,
      "version": 1,
      "editable": true,
      "graphTooltip": 1,
      "refresh": "10s",
      "time": {"from": "now-1h", "to": "now"},
      "timezone": "browser",
      "templating": {
        "list": [
          {
            "name": "datasource",
            "label": "Data source",
            "type": "datasource",
            "query": "prometheus",
            "refresh": 1,
            "current": {}
          },
          {
            "name": "job",
            "label": "Job",
            "type": "query",
            "datasource": {"type": "prometheus", "uid": "${datasource}"},
            "query": {"query": "label_values(likewise_build_info, job)", "refId": "job"},
            "definition": "label_values(likewise_build_info, job)",
            "refresh": 2,
            "includeAll": true,
            "multi": true,
            "allValue": ".*",
            "current": {"text": ["All"], "value": ["$__all"]},
            "sort": 1
          },
          {
            "name": "instance",
            "label": "Node",
            "type": "query",
            "datasource": {"type": "prometheus", "uid": "${datasource}"},
            "query": {"query": "label_values(likewise_build_info{job=~\"$job\"}, instance)", "refId": "instance"},
            "definition": "label_values(likewise_build_info{job=~\"$job\"}, instance)",
            "refresh": 2,
            "includeAll": true,
            "multi": true,
            "allValue": ".*",
            "current": {"text": ["All"], "value": ["$__all"]},
            "sort": 1
          }
        ]
      },
      "annotations": {
        "list": [
          {
            "name": "Alerts",
            "enable": true,
            "iconColor": "red",
            "datasource": {"type": "prometheus", "uid": "${datasource}"},
            "expr": "ALERTS{alertname=~\"Likewise.*\", alertstate=\"firing\"}",
            "titleFormat": "{{alertname}}",
            "textFormat": "{{instance}} {{peer}} {{shard}}",
            "step": "30s"
          }
        ]
      },
      "panels": [
        {
          "id": 1,
          "type": "row",
          "title": "Overview",
          "collapsed": false,
          "gridPos": {"h": 1, "w": 24, "x": 0, "y": 0},
          "panels": []
        },
        {
          "id": 2,
          "type": "stat",
          "title": "Nodes ready",
          "description": "Nodes that should get requests. If some are missing, `GET /readyz` on them says what they wait for, or they are down.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 4, "w": 4, "x": 0, "y": 1},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum(likewise_ready{job=~\"$job\", instance=~\"$instance\"})",
              "legendFormat": "",
              "instant": true
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "thresholds"},
              "mappings": [],
              "thresholds": {"mode": "absolute", "steps": [{"color": "red", "value": null}, {"color": "green", "value": 1}]}
            },
            "overrides": []
          },
          "options": {
            "reduceOptions": {"calcs": ["lastNotNull"], "fields": "", "values": false},
            "colorMode": "background",
            "graphMode": "none",
            "textMode": "value",
            "justifyMode": "auto"
          }
        },
        {
          "id": 3,
          "type": "stat",
          "title": "Nodes not ready or down",
          "description": "Scraped nodes that are not ready or do not respond. Above 0: check the state of each node below, then `GET /readyz`.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 4, "w": 4, "x": 4, "y": 1},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "count(up{job=~\"$job\", instance=~\"$instance\"} == 0 or likewise_ready{job=~\"$job\", instance=~\"$instance\"} == 0) or vector(0)",
              "legendFormat": "",
              "instant": true
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "thresholds"},
              "mappings": [],
              "thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}, {"color": "red", "value": 1}]}
            },
            "overrides": []
          },
          "options": {
            "reduceOptions": {"calcs": ["lastNotNull"], "fields": "", "values": false},
            "colorMode": "background",
            "graphMode": "none",
            "textMode": "value",
            "justifyMode": "auto"
          }
        },
        {
          "id": 4,
          "type": "stat",
          "title": "Read-only nodes",
          "description": "The disk is full or has failed; `GET /readyz` says which. Full: free some space. Failed: replace it and start the node with an empty data folder.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 4, "w": 4, "x": 8, "y": 1},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "count(likewise_writable{job=~\"$job\", instance=~\"$instance\"} == 0) or vector(0)",
              "legendFormat": "",
              "instant": true
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "thresholds"},
              "mappings": [],
              "thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}, {"color": "red", "value": 1}]}
            },
            "overrides": []
          },
          "options": {
            "reduceOptions": {"calcs": ["lastNotNull"], "fields": "", "values": false},
            "colorMode": "background",
            "graphMode": "none",
            "textMode": "value",
            "justifyMode": "auto"
          }
        },
        {
          "id": 5,
          "type": "stat",
          "title": "Members down",
          "description": "The highest number of members that any node sees as down. `likewise members` shows them: start them again, or remove them with `likewise forget`.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 4, "w": 4, "x": 12, "y": 1},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "max(likewise_cluster_members{job=~\"$job\", instance=~\"$instance\", state=\"down\"})",
              "legendFormat": "",
              "instant": true
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "thresholds"},
              "mappings": [],
              "thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}, {"color": "red", "value": 1}]}
            },
            "overrides": []
          },
          "options": {
            "reduceOptions": {"calcs": ["lastNotNull"], "fields": "", "values": false},
            "colorMode": "background",
            "graphMode": "none",
            "textMode": "value",
            "justifyMode": "auto"
          }
        },
        {
          "id": 6,
          "type": "stat",
          "title": "Nodes out of sync",
          "description": "Nodes that see a member which is catching up or unreachable. `likewise members` shows which. Repair syncs nodes within seconds; if not, check the row Replication.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 4, "w": 4, "x": 16, "y": 1},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum(likewise_cluster_sync{job=~\"$job\", instance=~\"$instance\", state=~\"catching-up|unreachable\"})",
              "legendFormat": "",
              "instant": true
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "thresholds"},
              "mappings": [],
              "thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}, {"color": "orange", "value": 1}]}
            },
            "overrides": []
          },
          "options": {
            "reduceOptions": {"calcs": ["lastNotNull"], "fields": "", "values": false},
            "colorMode": "background",
            "graphMode": "none",
            "textMode": "value",
            "justifyMode": "auto"
          }
        },
        {
          "id": 7,
          "type": "stat",
          "title": "Voters online above the majority",
          "description": "How many more voters can fail before quorum and linearizable requests get 503. Below 0 they already do. Empty without voters.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 4, "w": 4, "x": 20, "y": 1},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "min(likewise_votes_voters_askable{job=~\"$job\", instance=~\"$instance\"} - on (job, instance) likewise_votes_majority{job=~\"$job\", instance=~\"$instance\"})",
              "legendFormat": "",
              "instant": true
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "thresholds"},
              "mappings": [],
              "thresholds": {
                "mode": "absolute",
                "steps": [{"color": "red", "value": null}, {"color": "orange", "value": 0}, {"color": "green", "value": 1}]
              }
            },
            "overrides": []
          },
          "options": {
            "reduceOptions": {"calcs": ["lastNotNull"], "fields": "", "values": false},
            "colorMode": "background",
            "graphMode": "none",
            "textMode": "value",
            "justifyMode": "auto"
          }
        },
        {
          "id": 8,
          "type": "timeseries",
          "title": "Ready nodes",
          "description": "1 while a node should get requests. Gaps: it did not respond.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 5},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_ready{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0,
              "max": 1,
              "decimals": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 9,
          "type": "timeseries",
          "title": "Members by state, seen from each node",
          "description": "All nodes should agree. If they don't, the network is split; `suspect` for a long time means lost packets.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 5},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_cluster_members{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} {{state}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0,
              "decimals": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 10,
          "type": "timeseries",
          "title": "Uptime",
          "description": "Time since the start of each node's process. A drop to 0 is a restart; check the end of the log before it.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 5},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "time() - process_start_time_seconds{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 11,
          "type": "row",
          "title": "Traffic",
          "collapsed": false,
          "gridPos": {"h": 1, "w": 24, "x": 0, "y": 13},
          "panels": []
        },
        {
          "id": 12,
          "type": "timeseries",
          "title": "Requests",
          "description": "Requests per second by node. Uneven: the load balancer keeps connections for a long time, or a node is not ready.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 14},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (instance) (rate(likewise_http_requests_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{instance}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "reqps",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 20,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "normal", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 13,
          "type": "timeseries",
          "title": "Requests by route",
          "description": "Requests per second by route.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 14},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (route, method) (rate(likewise_http_requests_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{method}} {{route}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "reqps",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 20,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "normal", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 14,
          "type": "timeseries",
          "title": "Responses by status",
          "description": "4xx are errors of clients. The body of a 503 has its reason (read-only, too many requests, no majority, a shard that can't be reached); any other 5xx is a bug.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 14},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (status) (rate(likewise_http_requests_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{status}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "reqps",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 20,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "normal", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 15,
          "type": "timeseries",
          "title": "Median latency",
          "description": "By route. Reads need only the CPU, writes also the disk, linearizable requests also the voters. Only writes are slow: check the group commits. All are slow: check the CPU.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 22},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "histogram_quantile(0.5, sum by (le, route, method) (rate(likewise_http_request_duration_seconds_bucket{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])))",
              "legendFormat": "{{method}} {{route}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 16,
          "type": "timeseries",
          "title": "99th percentile latency",
          "description": "By route. Reads need only the CPU, writes also the disk, linearizable requests also the voters. Only writes are slow: check the group commits. All are slow: check the CPU.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 22},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "histogram_quantile(0.99, sum by (le, route, method) (rate(likewise_http_request_duration_seconds_bucket{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])))",
              "legendFormat": "{{method}} {{route}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 17,
          "type": "timeseries",
          "title": "Errors",
          "description": "Share of 5xx responses by route, without /readyz, which returns 503 while a node is not ready.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 22},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (route) (rate(likewise_http_requests_total{job=~\"$job\", instance=~\"$instance\", status=\"5xx\", route!=\"/readyz\"}[$__rate_interval])) / sum by (route) (rate(likewise_http_requests_total{job=~\"$job\", instance=~\"$instance\", route!=\"/readyz\"}[$__rate_interval]))",
              "legendFormat": "{{route}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "percentunit",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 18,
          "type": "timeseries",
          "title": "Rejected",
          "description": "Connections and requests over a limit. Spread the clients over all nodes. connections: raise connections-max. writes: the disk is too slow for them.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 30},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (instance, at) (rate(likewise_shed_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{instance}} {{at}}"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (instance) (rate(likewise_writes_shed_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{instance}} writes"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "reqps",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 19,
          "type": "timeseries",
          "title": "Requests in progress",
          "description": "At 4,096 a node rejects further ones. Growing: it can't keep up.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 30},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_http_requests_in_flight{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 20,
          "type": "timeseries",
          "title": "Connections",
          "description": "Open connections, and accepted ones per second. Many accepted ones: clients don't reuse connections, which costs more than the requests.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 30},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_http_connections{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} open"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_http_connections_accepted_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} accepted/s"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 21,
          "type": "row",
          "title": "Likes",
          "collapsed": false,
          "gridPos": {"h": 1, "w": 24, "x": 0, "y": 38},
          "panels": []
        },
        {
          "id": 22,
          "type": "timeseries",
          "title": "Operations",
          "description": "Likes and unlikes from clients. `unchanged` are repeated requests, which count once; `unknown` were confirmed by a majority of the voters, without telling whether they changed anything.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 39},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (action, changed) (rate(likewise_operations_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{action}} changed={{changed}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "ops",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 20,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "normal", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 23,
          "type": "timeseries",
          "title": "Entries made durable, by node",
          "description": "Changes written here and replicated in. In the long run they are the same on all nodes; with shards, on all nodes of a shard.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 39},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_journal_entries_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "ops",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 24,
          "type": "timeseries",
          "title": "Totals",
          "description": "The same on all nodes, except for recent changes; with shards, on all nodes of a shard. A node that stays lower is still syncing or is cut off.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 39},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_likes{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} likes"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_posts{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} posts"
            },
            {
              "refId": "C",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_users{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} users"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 25,
          "type": "row",
          "title": "Replication",
          "collapsed": false,
          "gridPos": {"h": 1, "w": 24, "x": 0, "y": 47},
          "panels": []
        },
        {
          "id": 26,
          "type": "timeseries",
          "title": "Replication lag",
          "description": "Age of the oldest entry that a peer has not acknowledged. Above 1 s for a long time: the disk or CPU of that peer is slow, or the network between the two.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 48},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_cluster_lag_seconds{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} to {{peer}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 27,
          "type": "timeseries",
          "title": "Outboxes",
          "description": "Entries that a peer has not acknowledged. At 1,000,000 the outbox is dropped, and repair takes over.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 48},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_cluster_outbox_entries{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} to {{peer}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"},
                "thresholdsStyle": {"mode": "line"}
              },
              "min": 0,
              "thresholds": {
                "mode": "absolute",
                "steps": [{"color": "transparent", "value": null}, {"color": "red", "value": 1000000}]
              }
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 28,
          "type": "timeseries",
          "title": "Missing changes",
          "description": "About how many changes of the node a peer is missing, also while there is no link to it.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 48},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_cluster_missing_entries{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} and {{peer}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0,
              "decimals": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 29,
          "type": "timeseries",
          "title": "Repairs",
          "description": "`same` is the normal result. Report repeated `mended` without load as a bug; `failed`: links break during repairs.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 56},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (instance, result) (rate(likewise_repair_rounds_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{instance}} {{result}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "ops",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 30,
          "type": "timeseries",
          "title": "Repair work",
          "description": "Entries and bulk transfers sent by repair, and outboxes dropped because they were full. High values are normal after a restart or a network split.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 56},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_repair_entries_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} entries"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_repair_whole_slots_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} bulk transfers"
            },
            {
              "refId": "C",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_outbox_overflows_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} dropped outboxes"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "ops",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 31,
          "type": "timeseries",
          "title": "Traffic between nodes",
          "description": "Bytes of links, gossip and repair, without the headers of TCP, UDP and IP.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 56},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (instance, direction) (rate(likewise_link_bytes_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{instance}} links {{direction}}"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (instance, direction) (rate(likewise_gossip_bytes_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{instance}} gossip {{direction}}"
            },
            {
              "refId": "C",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_repair_bytes_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} repair"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "Bps",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 32,
          "type": "timeseries",
          "title": "Open links",
          "description": "One in each direction with each other member. Fewer: the TCP port is closed, or a member is down.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 64},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_links{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} {{direction}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0,
              "decimals": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 33,
          "type": "timeseries",
          "title": "Failed links",
          "description": "Growing: the network, another key, another cluster name, a wrong clock, or a sender that is not a member. The log has addresses and reasons.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 64},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (instance, reason) (rate(likewise_link_refused_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{instance}} refused: {{reason}}"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (instance, reason) (rate(likewise_link_broken_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{instance}} broken: {{reason}}"
            },
            {
              "refId": "C",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_link_overflows_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} peer too slow"
            },
            {
              "refId": "D",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_link_failures_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} can't connect"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "ops",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 34,
          "type": "timeseries",
          "title": "Gossip refused or dropped",
          "description": "As for links. `stale`: the clocks differ by more than a minute, or packets are replayed. Members that are linked but down: UDP is blocked and TCP is not.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 64},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (instance, reason) (rate(likewise_gossip_refused_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{instance}} refused: {{reason}}"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_gossip_dropped_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} not sent"
            },
            {
              "refId": "C",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_cluster_linked_but_down{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} linked but down"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 35,
          "type": "row",
          "title": "Quorum (empty without voters)",
          "collapsed": false,
          "gridPos": {"h": 1, "w": 24, "x": 0, "y": 72},
          "panels": []
        },
        {
          "id": 36,
          "type": "timeseries",
          "title": "Voters online",
          "description": "Below the number of voters: one is missing. Below the majority: quorum and linearizable requests get 503.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 73},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_votes_voters_askable{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}}"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "max(likewise_votes_majority{job=~\"$job\", instance=~\"$instance\"})",
              "legendFormat": "majority"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0,
              "decimals": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 37,
          "type": "timeseries",
          "title": "Active voters",
          "description": "1 while a voter is active. 0 for a long time: it can't copy the data from the others, or another node has taken over its voter identity.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 73},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_votes_active{job=~\"$job\", instance=~\"$instance\"} and on (job, instance) likewise_votes_voter{job=~\"$job\", instance=~\"$instance\"} == 1",
              "legendFormat": "{{instance}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0,
              "max": 1,
              "decimals": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 38,
          "type": "timeseries",
          "title": "Quorum requests",
          "description": "`unanswered`: voters are missing, or slower than the clients' timeouts. `contended`: a post is written faster than a `linearizable` read can complete.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 73},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (outcome) (rate(likewise_votes_requests_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{outcome}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "reqps",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 39,
          "type": "timeseries",
          "title": "Rounds per request",
          "description": "Nearly all should need 1. 2 and 3: posts that are written while they are read. More: the voters are out of sync, and repair is running.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 81},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (rounds) (rate(likewise_votes_agreements_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{rounds}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "ops",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 20,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "normal", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 40,
          "type": "timeseries",
          "title": "Pending quorum requests",
          "description": "At 16,384 pending requests the next one gets 503. Retried messages: replies are lost, or take more than half a second.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 81},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_votes_waiting_requests{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} waiting"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_votes_asked_again_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} retried/s"
            },
            {
              "refId": "C",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_votes_holds_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} write pauses/s"
            },
            {
              "refId": "D",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_votes_held_writes_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} paused writes/s"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 41,
          "type": "timeseries",
          "title": "Quorum traffic",
          "description": "Bytes of quorum messages per second, and entries sent because the voters were out of sync.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 81},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_votes_sent_bytes_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} bytes"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_votes_entries_sent_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} entries"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "Bps",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": [
              {
                "matcher": {"id": "byFrameRefID", "options": "B"},
                "properties": [{"id": "unit", "value": "ops"}, {"id": "custom.axisPlacement", "value": "right"}]
              }
            ]
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 55,
          "type": "row",
          "title": "Shards (empty without shards)",
          "collapsed": false,
          "gridPos": {"h": 1, "w": 24, "x": 0, "y": 89},
          "panels": []
        },
        {
          "id": 56,
          "type": "timeseries",
          "title": "Reachable shards",
          "description": "1 while all nodes can reach the shard. 0: through some node, its posts can't be read or liked. `likewise members` there shows the nodes of the shard: start them again, or check the network.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 90},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "min by (shard) (likewise_shard_reachable{job=~\"$job\", instance=~\"$instance\"})",
              "legendFormat": "{{shard}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0,
              "decimals": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 57,
          "type": "timeseries",
          "title": "Requests to other shards",
          "description": "Requests that nodes forwarded, by shard. `unreachable`: no node of the shard takes them. `overloaded`: it has too many. `unknown`: writes that may have been done or not, because a link broke.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 90},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (shard, outcome) (rate(likewise_shard_requests_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]))",
              "legendFormat": "{{shard}} {{outcome}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "reqps",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 58,
          "type": "timeseries",
          "title": "Answer time of other shards",
          "description": "Mean time until a shard answers a forwarded request. Writes include its group commit. If only one shard is slow, check the CPU and the disks of its nodes.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 90},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum by (shard) (rate(likewise_shard_answer_seconds_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])) / sum by (shard) (rate(likewise_shard_requests_total{job=~\"$job\", instance=~\"$instance\", outcome=\"answered\"}[$__rate_interval]))",
              "legendFormat": "{{shard}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 59,
          "type": "timeseries",
          "title": "Waiting for other shards",
          "description": "Forwarded requests without an answer. At 16,384 for one shard, the next one gets 503. Growing: the shard can't keep up.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 98},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_shard_waiting_requests{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} to {{shard}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0,
              "decimals": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 60,
          "type": "timeseries",
          "title": "Likes by shard",
          "description": "The nodes of a shard hold the same likes, so each shard counts once. Choose all nodes to see all shards.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 98},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "max by (shard) (likewise_likes{job=~\"$job\", instance=~\"$instance\"} * on (job, instance) group_left (shard) likewise_shard_info)",
              "legendFormat": "{{shard}}"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "sum(max by (shard) (likewise_likes{job=~\"$job\", instance=~\"$instance\"} * on (job, instance) group_left (shard) likewise_shard_info))",
              "legendFormat": "all shards"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0,
              "decimals": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 42,
          "type": "row",
          "title": "Disk",
          "collapsed": false,
          "gridPos": {"h": 1, "w": 24, "x": 0, "y": 106},
          "panels": []
        },
        {
          "id": 43,
          "type": "timeseries",
          "title": "Group commit time",
          "description": "Every durable write waits that long, including the sync. Above a few milliseconds: the disk is slow, or another process writes a lot to it.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 107},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_journal_commit_seconds_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]) / rate(likewise_journal_commits_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 44,
          "type": "timeseries",
          "title": "Age of the oldest pending batch",
          "description": "Normally close to 0. Growing: the disk hangs, and all writes wait; check the system log for errors.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 107},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_journal_waiting_seconds{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} batch"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"},
                "thresholdsStyle": {"mode": "line"}
              },
              "min": 0,
              "thresholds": {
                "mode": "absolute",
                "steps": [{"color": "transparent", "value": null}, {"color": "red", "value": 10}]
              }
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 45,
          "type": "timeseries",
          "title": "Group commits and syncs",
          "description": "A group commit syncs all writes that arrived during the previous one. Commits without syncs: durability is not `always`.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 107},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_journal_commits_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} commits"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_journal_syncs_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}} syncs"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "ops",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 46,
          "type": "timeseries",
          "title": "Entries per commit",
          "description": "Grows with the load: this is how throughput increases although each sync takes the same time.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 115},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_journal_entries_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval]) / rate(likewise_journal_commits_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 47,
          "type": "timeseries",
          "title": "Journal writes",
          "description": "Bytes of group commits per second. Snapshots add at most the same amount.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 115},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(likewise_journal_committed_bytes_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "Bps",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 48,
          "type": "timeseries",
          "title": "Disk usage",
          "description": "A snapshot is due when the journal has grown by 64 MiB, or by the size of the last one. If the journal grows far beyond, the log says why snapshots fail. Two snapshots are kept.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 115},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_journal_size_bytes{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} journal"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_snapshot_size_bytes{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} snapshot"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "bytes",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 49,
          "type": "timeseries",
          "title": "Snapshots and segments",
          "description": "Snapshots written per hour, and segment files in use.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 123},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "increase(likewise_journal_snapshots_total{job=~\"$job\", instance=~\"$instance\"}[1h])",
              "legendFormat": "{{instance}} snapshots"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_journal_segments{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} segments"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 50,
          "type": "timeseries",
          "title": "Write queue",
          "description": "Writes that wait for the node's thread; at 16,384 the next one is rejected. Above 0 for a long time: the CPU or the disk is the bottleneck.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 123},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_queue_length{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 51,
          "type": "row",
          "title": "Process",
          "collapsed": false,
          "gridPos": {"h": 1, "w": 24, "x": 0, "y": 131},
          "panels": []
        },
        {
          "id": 52,
          "type": "timeseries",
          "title": "CPU",
          "description": "CPU cores in use.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 0, "y": 132},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "rate(process_cpu_seconds_total{job=~\"$job\", instance=~\"$instance\"}[$__rate_interval])",
              "legendFormat": "{{instance}}"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 53,
          "type": "timeseries",
          "title": "Memory",
          "description": "All likes are in memory. A node refuses new ones when it is full.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 8, "y": 132},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_memory_used_bytes{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}}"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "likewise_memory_capacity_bytes{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}} is full at"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "bytes",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        },
        {
          "id": 54,
          "type": "timeseries",
          "title": "Open files",
          "description": "Each connection is one. At the limit a node accepts no more.",
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"h": 8, "w": 8, "x": 16, "y": 132},
          "targets": [
            {
              "refId": "A",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "process_open_fds{job=~\"$job\", instance=~\"$instance\"}",
              "legendFormat": "{{instance}}"
            },
            {
              "refId": "B",
              "datasource": {"type": "prometheus", "uid": "${datasource}"},
              "expr": "min(process_max_fds{job=~\"$job\", instance=~\"$instance\"})",
              "legendFormat": "limit"
            }
          ],
          "fieldConfig": {
            "defaults": {
              "unit": "short",
              "color": {"mode": "palette-classic"},
              "custom": {
                "drawStyle": "line",
                "lineWidth": 1,
                "fillOpacity": 0,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {"mode": "none", "group": "A"}
              },
              "min": 0
            },
            "overrides": []
          },
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          }
        }
      ]
    }

---
# Source: likewise/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: likes
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
    app.kubernetes.io/component: api
  annotations:
    example.org/scheme: internal
spec:
  type: LoadBalancer
  loadBalancerClass: example.org/internal
  externalTrafficPolicy: Local
  selector:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
  ports:
    - name: https
      port: 443
      targetPort: http
      nodePort: 31001
---
# Source: likewise/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: likes-nodes
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  # Nodes must find each other before they are ready, because a node syncs with its peers first.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
  ports:
    - name: https
      port: 8080
      targetPort: http
    - name: cluster-tcp
      port: 9293
      targetPort: cluster-tcp
    - name: cluster-udp
      protocol: UDP
      port: 9293
      targetPort: cluster-udp

---
# Source: likewise/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: likes
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
spec:
  replicas: 6
  serviceName: likes-nodes
  # Nodes start and stop at the same time, because none depends on another. Updates still replace one at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: likewise
      app.kubernetes.io/instance: likewise
  # The identity of a node is its data. When the cluster is scaled down, the volume stays, and a later node reuses it.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/name: likewise
          app.kubernetes.io/instance: likewise
        annotations:
          example.org/backup: daily
      spec:
        accessModes:
          - ReadWriteOnce
        storageClassName: "fast"
        resources:
          requests:
            storage: 50Gi
  template:
    metadata:
      labels:
        app.kubernetes.io/name: likewise
        app.kubernetes.io/instance: likewise
        example.org/tier: data
      annotations:
        example.org/note: none
    spec:
      serviceAccountName: likes
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      imagePullSecrets:
        - name: registry
      priorityClassName: high
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - key: likes
          operator: Exists
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: kubernetes.io/arch
                operator: In
                values:
                - amd64
                - arm64
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: likewise
              app.kubernetes.io/instance: likewise
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: likewise
              app.kubernetes.io/instance: likewise
      containers:
        - name: likewise
          image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
          imagePullPolicy: IfNotPresent
          args: [serve]
          ports:
            - name: http
              containerPort: 8080
            - name: cluster-tcp
              containerPort: 9293
            - name: cluster-udp
              containerPort: 9293
              protocol: UDP
          envFrom:
            - configMapRef:
                name: more
                optional: true
          # The settings are part of the pod, so an upgrade changes nothing for the pods that it has not replaced yet.
          env:
            - name: LIKEWISE_ACCESS_LOG
              value: "true"
            - name: LIKEWISE_BUFFERS_MAX
              value: "128MiB"
            - name: LIKEWISE_CLUSTER
              value: "[::]:9293"
            - name: LIKEWISE_CLUSTER_KEY_FILE
              value: "/etc/likewise/cluster/secret.key"
            - name: LIKEWISE_CLUSTER_NAME
              value: "likes"
            - name: LIKEWISE_CONNECTIONS_MAX
              value: "1000000"
            - name: LIKEWISE_CONNECTION_AGE_MAX
              value: "10m"
            - name: LIKEWISE_CONSISTENCY
              value: "quorum"
            - name: LIKEWISE_CORS_ORIGINS
              value: "https://example.org,https://www.example.org"
            - name: LIKEWISE_DATA
              value: "/data"
            - name: LIKEWISE_DRAIN_DELAY
              value: "5s"
            - name: LIKEWISE_DURABILITY
              value: "always"
            - name: LIKEWISE_ERASE_WITHIN
              value: "12h"
            - name: LIKEWISE_EXPECT_NODES
              value: "4"
            - name: LIKEWISE_HTTP
              value: "[::]:8080"
            - name: LIKEWISE_IDLE_TIMEOUT
              value: "11m"
            - name: LIKEWISE_JOIN
              value: "likes-nodes:9293"
            - name: LIKEWISE_JWKS_FILE
              value: "/etc/likewise/jwks/jwks.json"
            - name: LIKEWISE_JWT_AUDIENCE
              value: "likes,shop"
            - name: LIKEWISE_JWT_AUDIENCE_CLAIM
              value: "client_id"
            - name: LIKEWISE_JWT_ISSUER
              value: "https://issuer.example.org"
            - name: LIKEWISE_JWT_USER_CLAIM
              value: "uid"
            - name: LIKEWISE_LOG
              value: "info,likewise::node=debug"
            - name: LIKEWISE_LOG_FORMAT
              value: "json"
            - name: LIKEWISE_MEMORY_MAX
              value: "900MiB"
            - name: LIKEWISE_RATE_LIMIT
              value: "100"
            - name: LIKEWISE_RATE_LIMIT_BURST
              value: "200"
            - name: LIKEWISE_TLS_CERTIFICATE_FILE
              value: "/etc/likewise/tls/tls.crt"
            - name: LIKEWISE_TLS_KEY_FILE
              value: "/etc/likewise/tls/tls.key"
            - name: LIKEWISE_TOKENS_FILE
              value: "/etc/likewise/tokens/tokens"
            - name: LIKEWISE_TRACE_ENDPOINT
              value: "http://collector.observability:4318"
            - name: LIKEWISE_TRACE_RATIO
              value: "0.1"
            - name: LIKEWISE_TRUSTED_PROXIES
              value: "10.0.0.0/8"
            - name: LIKEWISE_VISITOR_CHANGES_PER_DAY
              value: "20000"
            - name: LIKEWISE_VISITOR_KINDS_MAX
              value: "100"
            - name: LIKEWISE_VISITOR_REQUESTS_MAX
              value: "64"
            - name: LIKEWISE_VISITOR_STREAMS_MAX
              value: "16"
            - name: LIKEWISE_VISITOR_WORK_PER_MINUTE
              value: "2s"
            - name: LIKEWISE_VOTERS
              value: "likes-0,likes-1,likes-2,likes-3,likes-4"
            - name: LIKEWISE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: LIKEWISE_ADVERTISE
              value: $(POD_IP):9293
            - name: RUST_BACKTRACE
              value: "1"
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTPS
            failureThreshold: 12
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /readyz/reads
              port: http
              scheme: HTTPS
            failureThreshold: 2
            periodSeconds: 5
            timeoutSeconds: 5
          startupProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTPS
            failureThreshold: 300
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: cluster
              mountPath: /etc/likewise/cluster
              readOnly: true
            - name: tokens
              mountPath: /etc/likewise/tokens
              readOnly: true
            - name: jwks
              mountPath: /etc/likewise/jwks
              readOnly: true
            - name: tls
              mountPath: /etc/likewise/tls
              readOnly: true
            - mountPath: /more
              name: more
      volumes:
        - name: cluster
          secret:
            secretName: likes-cluster
            # 0400 in decimal, because YAML parsers differ on octal numbers. fsGroup also gives the group read access.
            defaultMode: 256
        - name: tokens
          secret:
            secretName: likes-tokens
            # 0400 in decimal, because YAML parsers differ on octal numbers. fsGroup also gives the group read access.
            defaultMode: 256
        - name: jwks
          secret:
            secretName: likes-jwks
            # 0400 in decimal, because YAML parsers differ on octal numbers. fsGroup also gives the group read access.
            defaultMode: 256
        - name: tls
          secret:
            secretName: likes-tls
            # 0400 in decimal, because YAML parsers differ on octal numbers. fsGroup also gives the group read access.
            defaultMode: 256
        - emptyDir: {}
          name: more

---
# Source: likewise/templates/ingress.yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: likes
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
  annotations:
    nginx.ingress.kubernetes.io/backend-protocol: HTTPS
spec:
  ingressClassName: nginx
  tls:
    - hosts:
      - likes.example.org
      secretName: likes-tls
  rules:
    - host: "likes.example.org"
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: likes
                port:
                  name: https

---
# Source: likewise/templates/prometheusrule.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: likes
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
    release: prometheus
spec:
  # Alerts for Prometheus. `critical` needs action now, `warning` today.
  # docs/operations.md explains the metrics, and alerts.test.yml tests some of the rules.
  
  groups:
    - name: likewise-nodes
      rules:
        - alert: LikewiseNodeDown
          # A node is a target with metrics of Likewise in the last week, whatever the name of the job.
          expr: up == 0 and on (job, instance) (last_over_time(likewise_ready[1w]) or up{job="likewise"})
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.instance }} is down"
            description: >-
              Prometheus could not scrape it for a minute. The other nodes keep serving. Check its last log lines and
              start it again with its data: acknowledged likes are on its disk.
  
        - alert: LikewiseNodeNotReady
          expr: likewise_ready == 0 and on (job, instance) likewise_writable == 1
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} has not been ready for five minutes"
            description: >-
              It accepts writes, but it is still syncing with its peers, or it is stopping. `GET /readyz` says what it
              waits for. If it waits for a link, check the refused links of this node, and the network.
  
        - alert: LikewiseNodeReadOnly
          expr: likewise_writable == 0
          for: 10s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.instance }} is read-only"
            description: >-
              Its disk is full or has failed; `GET /readyz` says which. If it is full, free some space, and the node
              recovers by itself. If it has failed, replace the disk and start the node with an empty data folder; it
              copies all data from its peers.
  
        - alert: LikewiseMemoryHigh
          expr: likewise_memory_used_bytes / likewise_memory_capacity_bytes > 0.8
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its memory for likes"
            description: At 100% it refuses new likes. Give all nodes more memory, one after the other.
  
        - alert: LikewiseMemoryFillsUp
          # A new node grows quickly, so the trend counts only from half of the capacity on.
          expr: >-
            predict_linear(likewise_memory_used_bytes[6h], 259200) > likewise_memory_capacity_bytes
            and likewise_memory_used_bytes / likewise_memory_capacity_bytes > 0.5
          for: 1h
          labels: {severity: warning}
          annotations:
            summary: "The memory of {{ $labels.instance }} will be full within three days"
            description: Check whether the growth is expected, and give all nodes more memory.
  
        - alert: LikewiseMemoryFull
          expr: max_over_time(likewise_memory_full[5m]) == 1
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.instance }} refuses new likes: its memory is full"
            description: Reads go on. Give it more memory or raise memory-max, and restart it.
  
        - alert: LikewiseNodeBehind
          expr: likewise_behind == 1
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.instance }} has no room for the likes of its peers"
            description: >-
              New likes have one copy less, and it gets no reads. `GET /readyz` says whether its memory or its disk is
              full. Give it as much as its peers have, and it catches up.
  
        - alert: LikewiseNodeRestarts
          expr: changes(process_start_time_seconds[15m]) >= 3 and on (job, instance) likewise_ready
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} has started {{ $value }} times in 15 minutes"
            description: >-
              Something keeps stopping it. Check its last log lines; if they say nothing, check whether the system
              killed it because of its memory use.
  
        - alert: LikewiseFilesNearBound
          expr: process_open_fds / process_max_fds > 0.9 and on (job, instance) likewise_ready
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
            description: >-
              At the limit it accepts no more connections, and writes can fail. Raise the limit for open files, or lower
              connections-max.
  
    - name: likewise-cluster
      rules:
        - alert: LikewiseMembersDown
          expr: likewise_cluster_members{state="down"} > 0
          for: 2m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} sees members down: {{ $value }}"
            description: >-
              `likewise members` shows which. Start them again with their data, or remove one that will not come back
              with `likewise forget NAME`. If the nodes disagree about who is down, the network is split.
  
        - alert: LikewiseLinkedButDown
          expr: likewise_cluster_linked_but_down > 0
          for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} has links to members that it sees as down"
            description: >-
              TCP works between the nodes, but UDP does not. Open the cluster port for UDP in both directions between
              all nodes.
  
        - alert: LikewiseLagging
          expr: likewise_cluster_lag_seconds > 5
          for: 2m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.peer }} is {{ $value | humanizeDuration }} behind {{ $labels.instance }}"
            description: >-
              Likes written on one node are not durable on the other yet. If all nodes report the same peer, its disk or
              CPU is slow: check its group commits. If one node reports all peers, check the network of that node.
  
        - alert: LikewiseOutboxNearBound
          expr: likewise_cluster_outbox_entries > 500000
          for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} has {{ $value | humanize }} pending entries for {{ $labels.peer }}"
            description: >-
              At 1,000,000 the outbox is dropped, and repair takes over: no like is lost, but repair costs more than
              replication. Find out why the peer is slow.
  
        - alert: LikewiseNodesDiffer
          expr: likewise_cluster_sync{state=~"catching-up|unreachable"} == 1
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} has seen a member as {{ $labels.state }} for ten minutes"
            description: >-
              `likewise members` says which one, and how many changes it is missing. Repair syncs nodes within seconds:
              check the replication lag, failed repairs and broken links.
  
        - alert: LikewiseRepairWhileIdle
          expr: |
            increase(likewise_repair_rounds_total{result="mended"}[10m]) > 3
              unless on (job, instance)
            (increase(likewise_journal_entries_total[10m]) > 1000)
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} keeps repairing differences although there are hardly any writes"
            description: >-
              Something makes the nodes diverge again and again, which may be a bug. Compare `digest` in `GET
              /v1/cluster` on all nodes; with shards, only within a shard. Keep the logs and report it.
  
        - alert: LikewiseRepairFails
          expr: increase(likewise_repair_rounds_total{result="failed"}[10m]) > 3
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "repairs of {{ $labels.instance }} keep failing"
            description: >-
              Links break or peers stop during repairs. Check the broken links of this node, and the logs of its peers.
  
        - alert: LikewiseGossipRefused
          expr: rate(likewise_gossip_refused_total[5m]) > 0.1
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} refuses gossip: {{ $labels.reason }}"
            description: >-
              cluster: the sender has another cluster name. secret: it has another key; complete the key rotation.
              stale: the clocks differ by more than a minute, or packets are replayed. Any other reason points to a
              sender that is not a member: check who can reach the port. The log has the addresses.
  
        - alert: LikewiseLinksRefused
          expr: rate(likewise_link_refused_total[5m]) > 0.1
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "links of {{ $labels.instance }} are refused: {{ $labels.reason }}"
            description: >-
              connect: the TCP port of a member can't be reached. cluster, secret: as for gossip. version: the two
              releases are incompatible. Any other reason points to a sender that is not a member. The log has the
              addresses.
  
        - alert: LikewiseLinksBreak
          expr: sum by (job, instance) (increase(likewise_link_broken_total[15m])) > 10
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} lost {{ $value | humanize }} links in 15 minutes"
            description: >-
              The network between the nodes drops connections, or a node is overloaded and stops responding.
  
    - name: likewise-shards
      rules:
        - alert: LikewiseShardUnreachable
          # One alert for a shard, not one for each node that reports it.
          expr: count by (job, shard) (likewise_shard_reachable == 0)
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: "shard {{ $labels.shard }} can't be reached; nodes that report it: {{ $value }}"
            description: >-
              Through these nodes, its posts can't be read or liked, and lists of all posts get 503. `likewise members`
              shows the nodes of the shard. If all are down, start them again with their data. If they are alive, check
              the network between them and the nodes that report it, and `GET /readyz` on them.
  
    - name: likewise-votes
      rules:
        - alert: LikewiseNoMajority
          expr: likewise_votes_voters_askable < on (job, instance) likewise_votes_majority
          for: 30s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.instance }} can't reach a majority of the voters ({{ $value }} online)"
            description: >-
              It answers quorum and linearizable requests with 503; local ones still work. `likewise members` shows
              which voters are missing or have another list. Start them again. A voter that lost its disk first copies
              the data from the others.
  
        - alert: LikewiseVoterWithoutVote
          expr: likewise_votes_active == 0 and on (job, instance) likewise_votes_voter == 1
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} is a voter, but has been inactive for ten minutes"
            description: >-
              It can't copy the data that it needs, because too few voters are reachable or have the same list, or
              another node has taken over its voter identity. `likewise members` and the log (`standing`) show which.
              Don't stop another voter until this one is active.
  
        - alert: LikewiseVotesUnanswered
          expr: |
            sum by (job, instance) (rate(likewise_votes_requests_total{outcome="unanswered"}[5m]))
              / sum by (job, instance) (rate(likewise_votes_requests_total[5m])) > 0.01
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $value | humanizePercentage }} of the quorum requests of {{ $labels.instance }} time out"
            description: >-
              Voters are missing, or their disks are slower than the clients' timeouts. First check that there is a
              majority, then the group commits of the voters.
  
    - name: likewise-requests
      rules:
        - alert: LikewiseErrors
          expr: |
            sum by (job, instance) (rate(likewise_http_requests_total{status="5xx", route!="/readyz"}[5m]))
              / sum by (job, instance) (rate(likewise_http_requests_total{route!="/readyz"}[5m])) > 0.01
          for: 5m
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.instance }} fails {{ $value | humanizePercentage }} of its requests"
            description: >-
              The dashboard shows the routes. The body of a 503 has the reason: read-only, too many requests, no majority
              or a shard that can't be reached. Any other 5xx is a bug: keep the log and report it.
  
        - alert: LikewiseSlow
          expr: |
            histogram_quantile(0.99, sum by (job, instance, le) (
              rate(likewise_http_request_duration_seconds_bucket{route=~"/v1/posts/.*|/v1/query|/likes?"}[5m])
            )) > 0.25
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "the 99th percentile latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
            description: >-
              Reads need only the CPU, writes also the disk, and linearizable requests also the voters. Compare them on
              the dashboard: more nodes speed up reads, a faster disk speeds up writes.
  
        - alert: LikewiseSheds
          expr: rate(likewise_shed_total[5m]) > 0.1
          for: 2m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} rejects clients at its limit of {{ $labels.at }}"
            description: >-
              connections: raise connections-max, or let clients open fewer. requests: more than 4,096 concurrent
              requests overload the node; spread the clients over all nodes. bulk: the limit is 8 concurrent bulk
              requests; send them one after the other.
  
        - alert: LikewiseWritesShed
          expr: rate(likewise_writes_shed_total[5m]) > 0.1
          for: 2m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} rejects writes because its queue is full"
            description: >-
              Writes arrive faster than the disk can sync them. Check the group commits, and spread the writers over all
              nodes.
  
    - name: likewise-disk
      rules:
        - alert: LikewiseJournalStalled
          expr: likewise_journal_waiting_seconds > 10 and on (job, instance) likewise_writable == 1
          for: 15s
          labels: {severity: critical}
          annotations:
            summary: "the disk of {{ $labels.instance }} has not finished a sync for {{ $value | humanizeDuration }}"
            description: >-
              Writes wait, reads still work. The disk hangs: check the system log for errors. Clients can use any other
              node. If the disk does not recover, kill the node and start it again with its data, or with an empty data
              folder on another disk.
  
        - alert: LikewiseCommitsSlow
          expr: |
            rate(likewise_journal_commit_seconds_total[5m])
              / rate(likewise_journal_commits_total[5m]) > 0.1
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "group commits on {{ $labels.instance }} take {{ $value | humanizeDuration }}"
            description: >-
              Every durable write waits that long. The disk is slow, or another process writes a lot to it.
  
        - alert: LikewiseSnapshotsFail
          expr: |
            likewise_journal_size_bytes
              > 4 * clamp_min(likewise_snapshot_size_bytes, 64 * 1024 * 1024)
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: "the journal of {{ $labels.instance }} has grown to {{ $value | humanize1024 }}B without a snapshot"
            description: >-
              A snapshot was due at 64 MiB, or at the size of the last one. The log has the reason for the failure,
              usually a lack of disk space. Until a snapshot succeeds, the disk keeps filling up, and restarts take
              longer.

---
# Source: likewise/templates/servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: likes
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
    release: prometheus
spec:
  # The Service for nodes also includes those that are not ready, which are the most important ones to monitor.
  selector:
    matchLabels:
      app.kubernetes.io/name: likewise
      app.kubernetes.io/instance: likewise
      app.kubernetes.io/component: nodes
  endpoints:
    - port: https
      path: /metrics
      interval: 15s
      relabelings:
        # Alerts and the dashboard select nodes by this job, independent of the name of the release.
        - targetLabel: job
          replacement: likewise
      scheme: https
      tlsConfig:
        # The certificate is for clients and rarely includes the addresses of pods.
        insecureSkipVerify: true
---
# Source: likewise/templates/tests/likes.yaml
# Likes a post on the first node, counts on all nodes, unlikes on the last one, and counts again. Each step is a
# separate container, because the image has no shell. All but the last are init containers, because
# `helm test --logs` fails on a pod with several containers.
apiVersion: v1
kind: Pod
metadata:
  name: likes-test
  labels:
    app.kubernetes.io/name: likewise-test
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  # A failed step is repeated, because the nodes and their DNS names may not be ready yet.
  restartPolicy: OnFailure
  activeDeadlineSeconds: 264
  serviceAccountName: likes
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets:
    - name: registry
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  initContainers:
    - name: like
      args: [like, helm-test, "likewise", --consistency, local, --url, "https://likes-0.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: read-0
      args: [count, helm-test, --expect, "1", --consistency, local, --url, "https://likes-0.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: read-1
      args: [count, helm-test, --expect, "1", --consistency, local, --url, "https://likes-1.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: read-2
      args: [count, helm-test, --expect, "1", --consistency, local, --url, "https://likes-2.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: read-3
      args: [count, helm-test, --expect, "1", --consistency, local, --url, "https://likes-3.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: read-4
      args: [count, helm-test, --expect, "1", --consistency, local, --url, "https://likes-4.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: read-5
      args: [count, helm-test, --expect, "1", --consistency, local, --url, "https://likes-5.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: unlike
      args: [unlike, helm-test, "likewise", --consistency, local, --url, "https://likes-5.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: read-again-0
      args: [count, helm-test, --expect, "0", --consistency, local, --url, "https://likes-0.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: read-again-1
      args: [count, helm-test, --expect, "0", --consistency, local, --url, "https://likes-1.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: read-again-2
      args: [count, helm-test, --expect, "0", --consistency, local, --url, "https://likes-2.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: read-again-3
      args: [count, helm-test, --expect, "0", --consistency, local, --url, "https://likes-3.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
    - name: read-again-4
      args: [count, helm-test, --expect, "0", --consistency, local, --url, "https://likes-4.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
  containers:
    - name: read-again-5
      args: [count, helm-test, --expect, "0", --consistency, local, --url, "https://likes-5.likes-nodes.likes.svc:8080"]
      image: "registry.example.org/likewise@sha256:0000000000000000000000000000000000000000000000000000000000000000"
      imagePullPolicy: IfNotPresent
      env:
        - name: LIKEWISE_CA_FILE
          value: /etc/likewise/tls/ca.crt
        - name: LIKEWISE_TOKEN
          valueFrom:
            secretKeyRef:
              name: likes-test
              key: token
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tls
          mountPath: /etc/likewise/tls
          readOnly: true
  volumes:
    - name: tls
      secret:
        secretName: likes-tls
        # Only the CA certificate, because clients don't need the key. The mode is 0444 in decimal.
        items:
          - {key: ca.crt, path: ca.crt}
        defaultMode: 292

