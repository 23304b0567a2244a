# Rendered from deploy/kubernetes/memory by .ci/manifests. Don't apply it: its Secret holds no key.
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/name: likewise
  name: likewise
---
apiVersion: v1
data:
  LIKEWISE_CLUSTER: 0.0.0.0:9293
  LIKEWISE_CLUSTER_KEY_FILE: /etc/likewise/cluster/cluster.key
  LIKEWISE_EXPECT_NODES: "3"
  LIKEWISE_HTTP: 0.0.0.0:8080
  LIKEWISE_IN_MEMORY: "true"
  LIKEWISE_JOIN: likewise-nodes:9293
  LIKEWISE_LOG_FORMAT: json
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/name: likewise
  name: likewise-c4b24967hc
---
apiVersion: v1
data:
  cluster.key: IyBOb3QgYSBrZXk6IG1ha2Ugb25lIHdpdGggYGxpa2V3aXNlIGtleWdlbmAuCg==
kind: Secret
metadata:
  labels:
    app.kubernetes.io/name: likewise
  name: likewise-cluster
type: Opaque
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: api
    app.kubernetes.io/name: likewise
  name: likewise
spec:
  ports:
  - name: http
    port: 80
    targetPort: http
  selector:
    app.kubernetes.io/name: likewise
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: nodes
    app.kubernetes.io/name: likewise
  name: likewise-nodes
spec:
  clusterIP: None
  ports:
  - name: http
    port: 8080
    targetPort: http
  - name: cluster-tcp
    port: 9293
    targetPort: cluster-tcp
  - name: cluster-udp
    port: 9293
    protocol: UDP
    targetPort: cluster-udp
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: likewise
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  labels:
    app.kubernetes.io/name: likewise
  name: likewise
spec:
  minReadySeconds: 10
  podManagementPolicy: Parallel
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: likewise
  serviceName: likewise-nodes
  template:
    metadata:
      labels:
        app.kubernetes.io/name: likewise
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - serve
        env:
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
        envFrom:
        - configMapRef:
            name: likewise-c4b24967hc
        image: likewise:0.3.0
        lifecycle:
          preStop:
            sleep:
              seconds: 5
        livenessProbe:
          failureThreshold: 12
          httpGet:
            path: /livez
            port: http
          periodSeconds: 10
          timeoutSeconds: 5
        name: likewise
        ports:
        - containerPort: 8080
          name: http
        - containerPort: 9293
          name: cluster-tcp
        - containerPort: 9293
          name: cluster-udp
          protocol: UDP
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /readyz/reads
            port: http
          periodSeconds: 5
          timeoutSeconds: 5
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 100m
            memory: 256Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 300
          httpGet:
            path: /livez
            port: http
          periodSeconds: 2
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /etc/likewise/cluster
          name: cluster-key
          readOnly: true
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: likewise
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: likewise
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: likewise
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - name: cluster-key
        secret:
          defaultMode: 256
          secretName: likewise-cluster
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/name: likewise
  name: likewise
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: likewise
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/name: likewise
  name: likewise
spec:
  egress:
  - ports:
    - port: 53
      protocol: UDP
    - port: 53
  - ports:
    - port: 9293
    - port: 9293
      protocol: UDP
    to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: likewise
  ingress:
  - ports:
    - port: http
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: likewise
    ports:
    - port: cluster-tcp
    - port: cluster-udp
      protocol: UDP
  podSelector:
    matchLabels:
      app.kubernetes.io/name: likewise
  policyTypes:
  - Ingress
  - Egress
