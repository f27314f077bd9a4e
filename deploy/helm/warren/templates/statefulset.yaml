{{- /* deploy/kubernetes/statefulset.yaml gives the reasons for the fixed values. */}}
{{- if eq (toString .Values.enabled) "false" }}
{{- fail "enabled: false needs `condition: warren.enabled` in the parent chart's dependency" }}
{{- end }}
{{- if not (include "warren.hasScaleDownHook" .) }}
{{- include "warren.checkScaleDown" . }}
{{- end }}
{{- if and .Values.tls.nodes.secretName (eq .Values.tls.nodes.mode "only") }}
{{- include "warren.checkTlsScaleUp" . }}
{{- end }}
{{- include "warren.checkRestore" . }}
{{- $name := include "warren.name" . }}
{{- $restoreUrl := include "warren.restoreUrl" . }}
{{- $s3 := .Values.s3 | default dict }}
{{- $labels := include "warren.labels" . }}
{{- $tls := .Values.tls }}
{{- $kafkaExternal := include "warren.kafkaExternal" . | fromYaml }}
{{- $annotations := dict "prometheus.io/scrape" "true" "prometheus.io/port" "15692"
      "checksum/config" (include (print .Template.BasePath "/config.yaml") . | sha256sum) }}
{{- $looksUpZone := include "warren.looksUpZone" . }}
{{- if $looksUpZone }}
{{- $_ := set $annotations "kubectl.kubernetes.io/default-container" "warren" }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ include "warren.objectLabels" . }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  minReadySeconds: 10
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ merge (fromYaml $labels) .Values.podLabels (.Values.commonLabels | default dict) | toJson }}
      annotations: {{ mergeOverwrite $annotations .Values.podAnnotations | toJson }}
    spec:
      {{- include "warren.pod" . | nindent 6 }}
      {{- with include "warren.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add (div (include "warren.shutdownTimeoutMs" .) 1000) 20 }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ $labels }}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ $labels }}
            - weight: 50
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {{ $labels }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ merge (dict "labelSelector" (dict "matchLabels" (fromYaml $labels))) . | toJson }}
        {{- end }}
      {{- end }}
      {{- if $looksUpZone }}
      initContainers:
        - name: find-zone
          {{- include "warren.container" . | nindent 10 }}
          command: [sh, -c, {{ .Files.Get "scripts/find-zone.sh" | toJson }}]
          args: [find-zone, /etc/warren-zone/zone.conf]
          env:
            - {name: SERVICE, value: {{ $name }}-nodes}
            - {name: ACCOUNT, value: /run/zone-account}
            - name: MACHINE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          {{- /* Other figures could change the pod's QoS class. */}}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: zone, mountPath: /etc/warren-zone}
            - {name: zone-account, mountPath: /run/zone-account, readOnly: true}
      {{- end }}
      containers:
        - name: warren
          {{- include "warren.container" . | nindent 10 }}
          {{- if $restoreUrl }}
          command: [sh, -c, {{ .Files.Get "scripts/restore.sh" | toJson }}, restore]
          {{- end }}
          args: ["--config", "/etc/warren/warren.conf"]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: WARREN_NODE_NAME
              value: warren@$(POD_NAME).{{ $name }}-nodes
            - name: WARREN_MACHINE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: KUBERNETES_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- if $kafkaExternal }}
            - name: HOST_IP
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            - name: POD_INDEX
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            {{- end }}
            {{- range $variable, $key := dict "USER" "username" "PASS" "password" }}
            - name: WARREN_DEFAULT_{{ $variable }}
              valueFrom:
                secretKeyRef:
                  name: {{ include "warren.userSecret" $ | quote }}
                  key: {{ $key }}
                  optional: {{ empty $.Values.defaultUser.secretName }}
            {{- end }}
            {{- if $tls.nodes.secretName }}
            - {name: WARREN_CLUSTER_TLS, value: {{ $tls.nodes.mode }}}
            - {name: WARREN_CLUSTER_TLS_CACERTFILE, value: /etc/warren-tls/nodes/ca.crt}
            - {name: WARREN_CLUSTER_TLS_CERTFILE, value: /etc/warren-tls/nodes/tls.crt}
            - {name: WARREN_CLUSTER_TLS_KEYFILE, value: /etc/warren-tls/nodes/tls.key}
            {{- end }}
            {{- if $tls.clients.secretName }}
            - {name: WARREN_LISTENERS_SSL_DEFAULT, value: "5671"}
            - {name: WARREN_SSL_OPTIONS_CERTFILE, value: /etc/warren-tls/server/tls.crt}
            - {name: WARREN_SSL_OPTIONS_KEYFILE, value: /etc/warren-tls/server/tls.key}
            - {name: WARREN_MANAGEMENT_SSL_PORT, value: "15671"}
            - {name: WARREN_MANAGEMENT_SSL_CERTFILE, value: /etc/warren-tls/server/tls.crt}
            - {name: WARREN_MANAGEMENT_SSL_KEYFILE, value: /etc/warren-tls/server/tls.key}
            {{- if $tls.clients.closePlainPorts }}
            - {name: WARREN_LISTENERS_TCP, value: none}
            - {name: WARREN_MANAGEMENT_TCP_PORT, value: none}
            - {name: WARREN_PROMETHEUS_TCP_PORT, value: "15692"}
            {{- else }}
            - {name: WARREN_MANAGEMENT_TCP_PORT, value: "15672"}
            {{- end }}
            {{- end }}
            {{- if $restoreUrl }}
            - {name: FIRST_POD, value: {{ $name }}-0}
            - {name: RESTORE_URL, value: {{ quote $restoreUrl }}}
            - {name: RESTORE_UNTIL, value: {{ .Values.restore.until | default "" | quote }}}
            {{- $others := printf "%s-1.%s-nodes:25672 %s-2.%s-nodes:25672" $name $name $name $name }}
            - {name: OTHER_NODES, value: {{ eq (int .Values.replicas) 1 | ternary "" $others | quote }}}
            - {name: DATA_DIR, value: /var/lib/warren}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            {{- range $port, $number := include "warren.clientPorts" . | fromYaml }}
            - {name: {{ $port }}, containerPort: {{ $number }}}
            {{- end }}
            {{- if $kafkaExternal }}
            - {name: kafka-external, containerPort: 9094}
            {{- end }}
            - {name: prometheus, containerPort: 15692}
            - {name: cluster, containerPort: 25672}
          startupProbe:
            exec: {command: [warrenctl, --quiet, --timeout, "4", ping]}
            periodSeconds: 1
            timeoutSeconds: 5
            {{- /* A restore takes as long as its data needs. */}}
            failureThreshold: {{ empty $restoreUrl | ternary 600 2147483647 }}
            terminationGracePeriodSeconds: 60
          livenessProbe:
            exec: {command: [warrenctl, --quiet, --timeout, "9", ping]}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
            terminationGracePeriodSeconds: 60
          readinessProbe:
            {{- if $tls.clients.secretName }}
            httpGet: {path: /api/warren/ready, port: https, scheme: HTTPS}
            {{- else }}
            httpGet: {path: /api/warren/ready, port: http}
            {{- end }}
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 3
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/warren}
            - {name: config, mountPath: /etc/warren, readOnly: true}
            - {name: secret, mountPath: /run/warren, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if $looksUpZone }}
            - {name: zone, mountPath: /etc/warren-zone, readOnly: true}
            {{- end }}
            {{- if $tls.nodes.secretName }}
            - {name: nodes-tls, mountPath: /etc/warren-tls/nodes, readOnly: true}
            {{- end }}
            {{- if $tls.clients.secretName }}
            - {name: server-tls, mountPath: /etc/warren-tls/server, readOnly: true}
            {{- end }}
            {{- if .Values.definitions.secretName }}
            - {name: definitions, mountPath: /etc/warren-definitions, readOnly: true}
            {{- end }}
            {{- if $s3.secretName }}
            - {name: s3, mountPath: /etc/warren-s3, readOnly: true}
            {{- end }}
            {{- if $s3.caSecretName }}
            - {name: s3-ca, mountPath: /etc/warren-tls/s3, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}-config}
        - name: secret
          secret:
            defaultMode: 0440
            {{- with .Values.clusterSecret.secretName }}
            secretName: {{ quote . }}
            items: [{key: secret, path: secret}]
            {{- else }}
            secretName: {{ $name }}-cluster-secret
            items: [{key: token, path: secret}]
            {{- end }}
        - name: tmp
          emptyDir: {}
        {{- if $looksUpZone }}
        - name: zone
          emptyDir: {}
        - name: zone-account
          secret: {secretName: {{ $name }}-zone, defaultMode: 0440, optional: true}
        {{- end }}
        {{- range $volume, $source := dict "nodes-tls" $tls.nodes "server-tls" $tls.clients
              "definitions" .Values.definitions }}
        {{- with $source.secretName }}
        - name: {{ $volume }}
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- end }}
        {{- with $s3.secretName }}
        - name: s3
          secret:
            secretName: {{ quote . }}
            defaultMode: 0440
            items: [{key: credentials, path: credentials}]
        {{- end }}
        {{- with $s3.caSecretName }}
        - name: s3-ca
          secret:
            secretName: {{ quote . }}
            items: [{key: ca.crt, path: ca.crt}]
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {{ $labels }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
