{{- define "warren.scaleDownJob" -}}
{{- $name := include "warren.name" . }}
{{- $values := .Values.scaleDown | default dict }}
{{- $backup := .Values.backup }}
{{- $tls := .Values.tls.clients.secretName }}
{{- $timeout := $values.timeoutSeconds | default 240 | int -}}
backoffLimit: 0
activeDeadlineSeconds: {{ add $timeout 300 }}
ttlSecondsAfterFinished: 600
template:
  metadata:
    labels: {{ include "warren.jobLabels" (list . "scale-down") }}
    {{- /* A sidecar would keep the Job from completing. */}}
    annotations: {sidecar.istio.io/inject: "false", linkerd.io/inject: disabled}
  spec:
    {{- include "warren.pod" . | nindent 4 }}
    {{- /* The hook runs before the upgrade that creates the chart's account. */}}
    {{- $account := .Values.serviceAccount | default dict }}
    {{- if and $account.name (not $account.create) }}
    serviceAccountName: {{ quote $account.name }}
    {{- end }}
    restartPolicy: Never
    containers:
      - name: scale-down
        {{- include "warren.container" . | nindent 8 }}
        command: [sh, -c, {{ .Files.Get "scripts/scale-down.sh" | toJson }}]
        env:
          - {name: STATEFULSET, value: {{ quote $name }}}
          {{- if and (not .Values.fullnameOverride) (ne $name .Release.Name) }}
          - {name: RELEASE_NAME, value: {{ quote .Release.Name }}}
          {{- end }}
          - {name: REPLICAS, value: {{ quote .Values.replicas }}}
          - {name: TIMEOUT_SECONDS, value: {{ quote $timeout }}}
          {{- if $tls }}
          - {name: SERVER_NAME, value: {{ coalesce $values.serverName $backup.serverName $name | quote }}}
          - {name: WARREN_CACERTFILE, value: /etc/warren-tls/ca.crt}
          {{- end }}
          {{- /* Optional, because most changes delete no pod and must work without them. */}}
          {{- range $variable, $key := dict "USER" "username" "PASSWORD" "password" }}
          - name: WARREN_{{ $variable }}
            valueFrom:
              secretKeyRef:
                name: {{ coalesce $values.secretName $backup.secretName (include "warren.userSecret" $) | quote }}
                key: {{ $key }}
                optional: true
          {{- end }}
        resources:
          requests: {cpu: 50m, memory: 64Mi}
          limits: {cpu: 500m, memory: 128Mi}
        {{- if $tls }}
        volumeMounts:
          - {name: ca, mountPath: /etc/warren-tls, readOnly: true}
    volumes:
      - name: ca
        secret:
          secretName: {{ coalesce $values.caSecretName $backup.caSecretName $tls | quote }}
          items: [{key: ca.crt, path: ca.crt}]
          optional: true
        {{- end }}
{{- end }}

{{- if include "warren.hasScaleDownHook" . }}
{{- $job := include "warren.scaleDownJob" . }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* `kubectl apply` treats a hook as an ordinary Job, whose template cannot be changed. */}}
  name: {{ include "warren.name" . }}-scale-{{ sha256sum $job | trunc 8 }}
  labels: {{ include "warren.objectLabels" . }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  {{- $job | nindent 2 }}
{{- end }}
