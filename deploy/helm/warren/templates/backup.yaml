{{- if .Values.backup.claimName }}
{{- $name := include "warren.name" . }}
{{- $backup := .Values.backup }}
{{- $tls := .Values.tls.clients.secretName }}
{{- $folder := print "/backups/" ($backup.folder | default $name) }}
{{- $commands := dict "restore" $backup.restoreArgs
      "backup" (concat (list "--keep" (toJson $backup.keep)) $backup.args) }}
{{- range $command, $arguments := $commands }}
{{- /* A backup can continue on any node, but a restore must stay with one. */}}
{{- $host := eq $command "backup"
      | ternary (include "warren.managementService" $) (printf "%s-0.%s-nodes" $name $name) }}
{{- if $tls }}
{{- $arguments = concat $arguments (list "--server-name" ($backup.serverName | default $name)) }}
{{- end }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-{{ $command }}
  labels: {{ include "warren.objectLabels" $ }}
spec:
  {{- if eq $command "backup" }}
  schedule: {{ quote $backup.schedule }}
  suspend: {{ $backup.suspend }}
  {{- else }}
  # Only a template for `kubectl create job --from`. There is no 31 February.
  schedule: "0 0 31 2 *"
  suspend: true
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      {{- /* A backup resumes. A repeated restore could duplicate messages. */}}
      backoffLimit: {{ eq $command "backup" | ternary 6 0 }}
      template:
        metadata:
          {{- /* Not the nodes' label, which the Services and the disruption budget select. */}}
          labels: {{ include "warren.jobLabels" (list $ "backup") }}
        spec:
          {{- include "warren.pod" $ | nindent 10 }}
          {{- with include "warren.serviceAccount" $ }}
          serviceAccountName: {{ quote . }}
          {{- end }}
          restartPolicy: Never
          containers:
            - name: {{ $command }}
              {{- include "warren.container" $ | nindent 14 }}
              command: [warrenctl]
              args: {{ concat (list $command $folder) $arguments | toJson }}
              env:
                {{- if $tls }}
                - {name: WARREN_NODE, value: "https://{{ $host }}:15671"}
                - {name: WARREN_CACERTFILE, value: /etc/warren-tls/ca.crt}
                {{- else }}
                - {name: WARREN_NODE, value: "{{ $host }}:15672"}
                {{- end }}
                {{- range $variable, $key := dict "USER" "username" "PASSWORD" "password" }}
                - name: WARREN_{{ $variable }}
                  valueFrom:
                    secretKeyRef:
                      name: "{{ $backup.secretName | default (include "warren.userSecret" $) }}"
                      key: {{ $key }}
                {{- end }}
              resources: {{ toJson $backup.resources }}
              volumeMounts:
                - {name: backups, mountPath: /backups, readOnly: {{ eq $command "restore" }}}
                {{- if $tls }}
                - {name: ca, mountPath: /etc/warren-tls, readOnly: true}
                {{- end }}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: {{ quote $backup.claimName }}}
            {{- if $tls }}
            - name: ca
              secret:
                secretName: {{ $backup.caSecretName | default $tls | quote }}
                items: [{key: ca.crt, path: ca.crt}]
            {{- end }}
{{- end }}
{{- end }}
