{{- /*
Not a hook, because Helm would give up too early: the cluster may need a long restore, a rollout or
a higher feature level before it can archive.
*/}}
{{- define "warren.archiveJob" -}}
{{- $name := include "warren.name" . }}
{{- $backup := .Values.backup }}
{{- $tls := .Values.tls.clients.secretName -}}
{{- /* Attempts are up to five minutes apart, so this lasts for more than three days. */ -}}
backoffLimit: 1000
template:
  metadata:
    labels: {{ include "warren.jobLabels" (list . "archive") }}
    {{- /* A sidecar would keep the Job from completing. */}}
    annotations: {sidecar.istio.io/inject: "false", linkerd.io/inject: disabled}
  spec:
    {{- include "warren.pod" . | nindent 4 }}
    {{- with include "warren.serviceAccount" . }}
    serviceAccountName: {{ quote . }}
    {{- end }}
    restartPolicy: OnFailure
    containers:
      - name: start-archive
        {{- include "warren.container" . | nindent 8 }}
        command: [sh, -c, {{ .Files.Get "scripts/start-archive.sh" | toJson }}]
        env:
          - {name: ARCHIVE_URL, value: {{ quote .Values.archive.url }}}
          - {name: ARCHIVE_KEEP, value: {{ .Values.archive.keep | default "" | quote }}}
          - {name: ARCHIVE_INTERVAL, value: {{ .Values.archive.interval | default "" | quote }}}
          {{- /* A rollout reaches the first pod last. Until then, it may lack the settings for S3. */}}
          {{- if $tls }}
          - {name: WARREN_NODE, value: "https://{{ $name }}-0.{{ $name }}-nodes:15671"}
          - {name: SERVER_NAME, value: {{ $backup.serverName | default $name | quote }}}
          - {name: WARREN_CACERTFILE, value: /etc/warren-tls/ca.crt}
          {{- else }}
          - {name: WARREN_NODE, value: "{{ $name }}-0.{{ $name }}-nodes:15672"}
          {{- end }}
          {{- range $variable, $key := dict "USER" "username" "PASSWORD" "password" }}
          - name: WARREN_{{ $variable }}
            valueFrom:
              secretKeyRef:
                name: {{ $backup.secretName | default (include "warren.userSecret" $) | quote }}
                key: {{ $key }}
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
          secretName: {{ $backup.caSecretName | default $tls | quote }}
          items: [{key: ca.crt, path: ca.crt}]
        {{- end }}
{{- end }}

{{- if include "warren.archiveUrl" . }}
{{- $job := include "warren.archiveJob" . }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* A Job runs once and cannot be changed, so each revision replaces it. */}}
  name: {{ include "warren.name" . }}-archive-{{ print .Release.Revision $job | sha256sum | trunc 8 }}
  labels: {{ merge (dict "app.kubernetes.io/component" "archive") (include "warren.objectLabels" . | fromYaml) | toJson }}
spec:
  {{- $job | nindent 2 }}
{{- end }}
