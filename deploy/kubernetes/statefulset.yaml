apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: warren
  labels: {app.kubernetes.io/name: warren}
spec:
  serviceName: warren-nodes
  # More at any time; fewer after `warrenctl leave` (docs/operate/remove-node.md).
  replicas: 3
  # A cluster is founded only when all of its nodes answer: one by one they would wait for ever.
  podManagementPolicy: Parallel
  # Without the partition, a deleted pod returns with its old revision. A rollout that waits for a
  # broken pod could then never repair it.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  # A pod must stay ready so long before the next one is replaced.
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: warren}
  template:
    metadata:
      labels: {app.kubernetes.io/name: warren}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "15692"}
    spec:
      # Kubernetes would set WARREN_PORT and the like for the Service named warren: the first release
      # takes those for settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      # preStop, warren.shutdown_timeout_ms, and room for the last write.
      terminationGracePeriodSeconds: 3620
      securityContext:
        runAsNonRoot: true
        runAsUser: 5672
        runAsGroup: 5672
        fsGroup: 5672
        # Not file by file on each start: a store has many.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          # Two nodes on one machine would fall together, and with them the majority. Preferred and
          # not required, so that a cluster of one machine can try it: production should require it.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: warren}
            - weight: 50
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: warren}
      containers:
        - name: warren
          image: warren
          imagePullPolicy: IfNotPresent
          args: ["--config", "/etc/warren/warren.conf"]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: WARREN_NODE_NAME
              value: warren@$(POD_NAME).warren-nodes
            - name: WARREN_MACHINE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            # Empty before Kubernetes 1.35, which does not copy this label from the node to the pod.
            - name: KUBERNETES_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            - name: WARREN_DEFAULT_USER
              valueFrom: {secretKeyRef: {name: warren-default-user, key: username, optional: true}}
            - name: WARREN_DEFAULT_PASS
              valueFrom: {secretKeyRef: {name: warren-default-user, key: password, optional: true}}
          ports:
            - {name: amqp, containerPort: 5672}
            - {name: http, containerPort: 15672}
            - {name: prometheus, containerPort: 15692}
            - {name: cluster, containerPort: 25672}
          # Does the process answer? Ten minutes for reading a large store after a crash. Asked every
          # second, since nothing is ready before this has been answered once.
          startupProbe:
            exec: {command: [warrenctl, --quiet, --timeout, "4", ping]}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 600
            terminationGracePeriodSeconds: 60
          # Not whether it serves: a node of a minority serves nobody, and a restart cures nothing.
          livenessProbe:
            exec: {command: [warrenctl, --quiet, --timeout, "9", ping]}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
            # A process that hangs must not get the pod's long grace period.
            terminationGracePeriodSeconds: 60
          # What health/checks/ready-to-serve-clients answers, but without a login: a node that has a
          # majority and all that its replicas need. It answers from memory.
          readinessProbe:
            httpGet: {path: /api/warren/ready, port: http}
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 3
          lifecycle:
            preStop:
              # SIGTERM hands over leaderships and closes connections. Five seconds before it the
              # pod leaves the client Service, so that clients reconnect to a node that stays.
              exec: {command: [sleep, "5"]}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            # The memory watermark grows from 384 MiB with the stored messages, up to 60% of this.
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 1Gi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/warren}
            - {name: config, mountPath: /etc/warren, readOnly: true}
            - {name: secret, mountPath: /run/warren, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: warren-config}
        - name: secret
          secret: {secretName: warren-cluster-secret, defaultMode: 0440, items: [{key: token, path: secret}]}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {app.kubernetes.io/name: warren}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
