{{- if not .Values.clusterSecret.secretName }}
{{- /*
Kubernetes fills in the token of an account without a role, once. A random value from the chart
would change with every `helm template`.
*/}}
{{- $name := print (include "warren.name" .) "-cluster-secret" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{ include "warren.objectLabels" . }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: {{ $name }}
  labels: {{ include "warren.objectLabels" . }}
  annotations: {kubernetes.io/service-account.name: {{ $name }}}
{{- end }}
