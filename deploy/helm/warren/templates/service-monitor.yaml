{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "warren.name" . }}
  labels: {{ merge (include "warren.labels" . | fromYaml) .Values.serviceMonitor.labels (.Values.commonLabels | default dict) | toJson }}
spec:
  selector:
    matchLabels: {{ include "warren.labels" . }}
  endpoints:
    - port: prometheus
      interval: {{ .Values.serviceMonitor.interval }}
      {{- /* The alert WarrenNodeDown looks for "warren" in the name of the job. */}}
      relabelings:
        - targetLabel: job
          replacement: warren/{{ .Release.Namespace }}/{{ include "warren.name" . }}
{{- end }}
