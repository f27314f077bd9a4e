{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "warren.name" . }}
  labels: {{ include "warren.objectLabels" . }}
spec:
  podSelector:
    matchLabels: {{ include "warren.labels" . }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{ include "warren.labels" . }}
    - from:
        {{- toYaml .Values.networkPolicy.clients | nindent 8 }}
        {{- if .Values.backup.claimName }}
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ include "warren.name" . }}-backup}
        {{- end }}
        {{- if include "warren.hasScaleDownHook" . }}
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ include "warren.name" . }}-scale-down}
        {{- end }}
        {{- if include "warren.archiveUrl" . }}
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ include "warren.name" . }}-archive}
        {{- end }}
      ports:
        {{- range include "warren.clientPorts" . | fromYaml }}
        - port: {{ . }}
        {{- end }}
        {{- if include "warren.kafkaExternal" . }}
        - port: 9094
        {{- end }}
    - from: {{ toJson .Values.networkPolicy.metrics }}
      ports:
        - port: 15692
{{- end }}
