{{- if .Values.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "warren.name" . }}
  labels: {{ include "warren.objectLabels" . }}
spec:
  {{- /* A queue has three replicas, however many pods there are. */}}
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "warren.labels" . }}
{{- end }}
