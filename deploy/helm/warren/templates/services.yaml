apiVersion: v1
kind: Service
metadata:
  name: {{ include "warren.name" . }}-nodes
  labels: {{ include "warren.labels" . }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "warren.labels" . }}
  ports:
    - {name: cluster, port: 25672, targetPort: cluster}
    - {name: prometheus, port: 15692, targetPort: prometheus, appProtocol: http}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "warren.name" . }}
  labels: {{ include "warren.labels" . }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{ include "warren.labels" . }}
  ports:
    {{- range $name, $port := include "warren.clientPorts" . | fromYaml }}
    - {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}, appProtocol: {{ $name }}}
    {{- end }}
