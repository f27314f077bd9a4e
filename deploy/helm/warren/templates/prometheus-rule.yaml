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
{{- end }}
