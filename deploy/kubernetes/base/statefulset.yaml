apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: likewise
  labels:
    app.kubernetes.io/name: likewise
spec:
  replicas: 3
  serviceName: likewise-nodes
  # Nodes start at the same time, because new voters wait for each other. Updates still replace one at a time.
  podManagementPolicy: Parallel
  # An update waits this long after a node is ready before it replaces the next one. A restarted voter becomes active
  # up to five seconds after it is ready.
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: likewise
  # The identity of a node is its data. When the cluster is scaled down, the volume stays, and a later node reuses it.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/name: likewise
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
  template:
    metadata:
      labels:
        app.kubernetes.io/name: likewise
    spec:
      serviceAccountName: likewise
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The preStop hook takes 5 s, open requests up to 10 s, replicating the last changes up to 5 s. The rest is for
      # the last sync of a slow disk, and for storing the last changes in a backup.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # The preference for different zones is not a topology spread constraint. If a machine lacks the label of one
      # `ScheduleAnyway` constraint, the scheduler ignores all such constraints for that machine. So without zone labels,
      # voters could share a machine.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: likewise
                  matchExpressions:
                    - {key: apps.kubernetes.io/pod-index, operator: In, values: ["0", "1", "2"]}
            # Further pods repel voters too. So all pods are spread, or a zone with many further pods would get no voter.
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: likewise
      # Only the voters count, because further pods don't make up for two voters on one machine.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: likewise
            matchExpressions:
              - {key: apps.kubernetes.io/pod-index, operator: In, values: ["0", "1", "2"]}
      containers:
        - name: likewise
          image: likewise
          args: [serve]
          ports:
            - name: http
              containerPort: 8080
            - name: cluster-tcp
              containerPort: 9293
            - name: cluster-udp
              containerPort: 9293
              protocol: UDP
            - name: monitoring
              containerPort: 8081
          envFrom:
            - configMapRef:
                name: likewise
            # The operator creates this ConfigMap, which sets LIKEWISE_TOKENS_FILE, and the Secret with the tokens. Both
            # are optional, because there are other kinds of access control. With none of them, a node refuses to start.
            - configMapRef:
                name: likewise-access
                optional: true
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
            # The listener for probes and metrics, which answers while the HTTP port is overloaded.
            # The variable is not in settings.env, because overlays replace that file.
            # In an IPv6 cluster, use "[::]:8081".
            - name: LIKEWISE_MONITORING
              value: 0.0.0.0:8081
          # A node reads its disk before it serves requests, which takes a while with many likes.
          startupProbe:
            httpGet:
              path: /livez
              port: monitoring
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          # Only checks that the process responds, not its peers and disk. It allows two minutes, because a restart
          # does not help a slow node.
          livenessProbe:
            httpGet:
              path: /livez
              port: monitoring
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 12
          # Memory and disks fill up on all nodes at once. This route keeps the nodes in the Service then, for reads.
          # It also lets a rollout go on while the list of voters changes.
          readinessProbe:
            httpGet:
              path: /readyz/reads
              port: monitoring
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          # Services keep sending requests to a stopping pod for a moment.
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          # All likes are also in memory, so the limit must grow with them. There is no CPU limit, because throttling
          # would only delay the peers.
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: cluster-key
              mountPath: /etc/likewise/cluster
              readOnly: true
            - name: access
              mountPath: /etc/likewise/access
              readOnly: true
      volumes:
        - name: cluster-key
          secret:
            secretName: likewise-cluster
            # 0400 in decimal, because YAML parsers differ on octal numbers. fsGroup also gives the group read access.
            defaultMode: 256
        - name: access
          secret:
            secretName: likewise-access
            optional: true
            defaultMode: 256
