# Every pod can be a client. Only nodes can reach the cluster port, and nodes can only reach each other and DNS servers.
# With LIKEWISE_JWKS_URL or LIKEWISE_TRACE_ENDPOINT, add an egress rule for the port, such as `- ports: [{port: 443}]`.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: likewise
  labels:
    app.kubernetes.io/name: likewise
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: likewise
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: http
        - port: monitoring
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: likewise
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
      ports:
        - port: 9293
        - port: 9293
          protocol: UDP
