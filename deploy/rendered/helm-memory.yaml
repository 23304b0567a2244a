# Rendered from deploy/helm/likewise with ci/memory-values.yaml by .ci/manifests.
---
# Source: likewise/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: likewise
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
        - port: redis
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

---
# Source: likewise/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: likewise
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
  name: likewise
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
automountServiceAccountToken: false

---
# Source: likewise/templates/configmap.yaml
# The next upgrade is checked against this record. No pod reads it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: likewise-installed
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
data:
  LIKEWISE_CLUSTER: 0.0.0.0:9293
  LIKEWISE_CLUSTER_KEY_FILE: /etc/likewise/cluster/cluster.key
  LIKEWISE_CLUSTER_NAME: likewise
  LIKEWISE_EXPECT_NODES: "3"
  LIKEWISE_HTTP: 0.0.0.0:8080
  LIKEWISE_IN_MEMORY: "true"
  LIKEWISE_JOIN: likewise-nodes:9293
  LIKEWISE_LOG_FORMAT: json
  LIKEWISE_REDIS: 0.0.0.0:6379

---
# Source: likewise/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: likewise
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
    app.kubernetes.io/component: api
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
  ports:
    - name: http
      port: 80
      targetPort: http
    - name: redis
      port: 6380
      targetPort: redis
---
# Source: likewise/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: likewise-nodes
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

---
# Source: likewise/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: likewise
  labels:
    app.kubernetes.io/name: likewise
    app.kubernetes.io/instance: likewise
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: likewise-0.3.0
spec:
  replicas: 4
  serviceName: likewise-nodes
  # Nodes start and stop at the same time, because none depends on another. Updates still replace one at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: likewise
      app.kubernetes.io/instance: likewise
  template:
    metadata:
      labels:
        app.kubernetes.io/name: likewise
        app.kubernetes.io/instance: likewise
    spec:
      serviceAccountName: likewise
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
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
          image: "likewise:0.3.0"
          imagePullPolicy: IfNotPresent
          args: [serve]
          ports:
            - name: http
              containerPort: 8080
            - name: redis
              containerPort: 6379
            - name: cluster-tcp
              containerPort: 9293
            - name: cluster-udp
              containerPort: 9293
              protocol: UDP
          # The settings are part of the pod, so an upgrade changes nothing for the pods that it has not replaced yet.
          env:
            - name: LIKEWISE_CLUSTER
              value: "0.0.0.0:9293"
            - name: LIKEWISE_CLUSTER_KEY_FILE
              value: "/etc/likewise/cluster/cluster.key"
            - name: LIKEWISE_CLUSTER_NAME
              value: "likewise"
            - name: LIKEWISE_EXPECT_NODES
              value: "3"
            - name: LIKEWISE_HTTP
              value: "0.0.0.0:8080"
            - name: LIKEWISE_IN_MEMORY
              value: "true"
            - name: LIKEWISE_JOIN
              value: "likewise-nodes:9293"
            - name: LIKEWISE_LOG_FORMAT
              value: "json"
            - name: LIKEWISE_REDIS
              value: "0.0.0.0:6379"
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
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTP
            failureThreshold: 12
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /readyz/reads
              port: http
              scheme: HTTP
            failureThreshold: 2
            periodSeconds: 5
            timeoutSeconds: 5
          startupProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTP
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
            - name: cluster
              mountPath: /etc/likewise/cluster
              readOnly: true
      volumes:
        - name: cluster
          secret:
            secretName: likewise-cluster
            # 0400 in decimal, because YAML parsers differ on octal numbers. fsGroup also gives the group read access.
            defaultMode: 256
---
# Source: likewise/templates/tests/likes.yaml
# Likes a post on the first node, counts on all nodes, unlikes on the last one, and counts again. Each step is a
# separate container, because the image has no shell. All but the last are init containers, because
# `helm test --logs` fails on a pod with several containers.
apiVersion: v1
kind: Pod
metadata:
  name: likewise-test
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
  activeDeadlineSeconds: 256
  serviceAccountName: likewise
  automountServiceAccountToken: false
  enableServiceLinks: false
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
      args: [like, helm-test, "likewise", --consistency, local, --url, "http://likewise-0.likewise-nodes.likes.svc:8080"]
      image: "likewise:0.3.0"
      imagePullPolicy: IfNotPresent
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
    - name: read-0
      args: [count, helm-test, --expect, "1", --consistency, local, --url, "http://likewise-0.likewise-nodes.likes.svc:8080"]
      image: "likewise:0.3.0"
      imagePullPolicy: IfNotPresent
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
    - name: read-1
      args: [count, helm-test, --expect, "1", --consistency, local, --url, "http://likewise-1.likewise-nodes.likes.svc:8080"]
      image: "likewise:0.3.0"
      imagePullPolicy: IfNotPresent
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
    - name: read-2
      args: [count, helm-test, --expect, "1", --consistency, local, --url, "http://likewise-2.likewise-nodes.likes.svc:8080"]
      image: "likewise:0.3.0"
      imagePullPolicy: IfNotPresent
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
    - name: read-3
      args: [count, helm-test, --expect, "1", --consistency, local, --url, "http://likewise-3.likewise-nodes.likes.svc:8080"]
      image: "likewise:0.3.0"
      imagePullPolicy: IfNotPresent
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
    - name: unlike
      args: [unlike, helm-test, "likewise", --consistency, local, --url, "http://likewise-3.likewise-nodes.likes.svc:8080"]
      image: "likewise:0.3.0"
      imagePullPolicy: IfNotPresent
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
    - name: read-again-0
      args: [count, helm-test, --expect, "0", --consistency, local, --url, "http://likewise-0.likewise-nodes.likes.svc:8080"]
      image: "likewise:0.3.0"
      imagePullPolicy: IfNotPresent
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
    - name: read-again-1
      args: [count, helm-test, --expect, "0", --consistency, local, --url, "http://likewise-1.likewise-nodes.likes.svc:8080"]
      image: "likewise:0.3.0"
      imagePullPolicy: IfNotPresent
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
    - name: read-again-2
      args: [count, helm-test, --expect, "0", --consistency, local, --url, "http://likewise-2.likewise-nodes.likes.svc:8080"]
      image: "likewise:0.3.0"
      imagePullPolicy: IfNotPresent
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
  containers:
    - name: read-again-3
      args: [count, helm-test, --expect, "0", --consistency, local, --url, "http://likewise-3.likewise-nodes.likes.svc:8080"]
      image: "likewise:0.3.0"
      imagePullPolicy: IfNotPresent
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]

