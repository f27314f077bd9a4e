{{- define "warren.servicePorts" -}}
{{- range $name, $port := . }}
- {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}, appProtocol: {{ $name }}}
{{- end }}
{{- end }}

{{- $ports := include "warren.clientPorts" . | fromYaml }}
{{- $managementPorts := pick $ports "http" "https" }}
{{- $isSeparate := ne (include "warren.managementService" .) (include "warren.name" .) }}
{{- if $isSeparate }}
{{- $ports = omit $ports "http" "https" }}
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "warren.name" . }}-nodes
  labels: {{ include "warren.objectLabels" . }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "warren.labels" . }}
  ports:
    - {name: cluster, port: 25672, targetPort: cluster}
    - {name: prometheus, port: 15692, targetPort: prometheus, appProtocol: http}
    {{- /* These clients connect to single pods, and a service mesh routes only listed ports. */}}
    {{- with pick $ports "kafka" "kafka-tls" "stream" "stream-tls" }}
    {{- include "warren.servicePorts" . | trim | nindent 4 }}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "warren.name" . }}
  labels: {{ include "warren.objectLabels" . }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- with .Values.service.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  selector: {{ include "warren.labels" . }}
  ports:
    {{- include "warren.servicePorts" $ports | trim | nindent 4 }}
{{- if $isSeparate }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "warren.managementService" . }}
  labels: {{ include "warren.objectLabels" . }}
spec:
  type: ClusterIP
  selector: {{ include "warren.labels" . }}
  ports:
    {{- include "warren.servicePorts" $managementPorts | trim | nindent 4 }}
{{- end }}
