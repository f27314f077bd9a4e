{{- $rule := .Values.prometheusRule | default dict }}
{{- if $rule.enabled }}
{{- /* alerts.yml is a link to the file in deploy/monitoring. `helm package` copies its content. */}}
{{- $groups := .Files.Get "alerts.yml" | fromYaml | dig "groups" list }}
{{- if not $groups }}
{{- fail "the chart's alerts.yml has no rules: replace it with deploy/monitoring/alerts.yml" }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "warren.name" . }}
  labels: {{ merge (include "warren.labels" . | fromYaml) ($rule.labels | default dict) (.Values.commonLabels | default dict) | toJson }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
    {{- /* Only the chart's ServiceMonitor sets this job. */}}
    {{- if and (.Values.serviceMonitor | default dict).enabled (include "warren.archiveUrl" .) }}
    - name: warren-configured-archive
      rules:
        - alert: WarrenArchiveOff
          expr: absent(warren_archive_state{job="warren/{{ .Release.Namespace }}/{{ include "warren.name" . }}"})
          for: 30m
          labels: {severity: warning}
          annotations:
            summary: The release has an archive.url, but nothing is archived. Read the log of its archive Job.
            runbook_url: docs/operate/archive-helm.md#start-the-archive
    {{- end }}
{{- end }}
