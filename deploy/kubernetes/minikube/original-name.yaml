# A second name of the service, which existing clients of the plain-text routes use inside the cluster.
apiVersion: v1
kind: Service
metadata:
  name: distributed-likes-service-cluster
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
