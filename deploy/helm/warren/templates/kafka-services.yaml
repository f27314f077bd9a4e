{{- /* Kafka's clients connect to single nodes, so each pod needs an address outside Kubernetes. */}}
{{- with include "warren.kafkaExternal" . | fromYaml }}
{{- $external := . }}
{{- range $index := until (int $.Values.replicas) }}
{{- $pod := printf "%s-%d" (include "warren.name" $) $index }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-kafka
  labels: {{ include "warren.objectLabels" $ }}
  {{- with $external.annotations }}
  annotations: {{ toJson . | replace "$(POD_NAME)" $pod }}
  {{- end }}
spec:
  type: {{ $external.type }}
  publishNotReadyAddresses: true
  selector: {{ merge (dict "statefulset.kubernetes.io/pod-name" $pod) (include "warren.labels" $ | fromYaml) | toJson }}
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- with $external.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  ports:
    - name: kafka-external
      port: 9094
      targetPort: kafka-external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add (int $external.firstNodePort) $index }}
      {{- end }}
{{- end }}
{{- end }}
