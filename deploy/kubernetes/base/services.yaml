# For clients: all ready nodes.
apiVersion: v1
kind: Service
metadata:
  name: likewise
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/component: api
spec:
  selector:
    app.kubernetes.io/name: likewise
  ports:
    - name: http
      port: 80
      targetPort: http
---
# For the nodes: one DNS name for all of them, and one for each, such as likewise-0.likewise-nodes.
apiVersion: v1
kind: Service
metadata:
  name: likewise-nodes
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  # Nodes must find each other before they are ready, because a node syncs with its peers first.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: likewise
  ports:
    - name: http
      port: 8080
      targetPort: http
    - name: cluster-tcp
      port: 9293
      targetPort: cluster-tcp
    - name: cluster-udp
      protocol: UDP
      port: 9293
      targetPort: cluster-udp
    # For Prometheus.
    - name: http-monitoring
      port: 8081
      targetPort: monitoring
