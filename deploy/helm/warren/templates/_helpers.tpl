{{/*
`helm upgrade --reuse-values` does not see the defaults of values that an older chart lacked. So
templates must accept their absence.
*/}}

{{- define "warren.name" -}}
{{- $name := .Values.fullnameOverride | default .Release.Name -}}
{{- if and (not .Values.fullnameOverride) (contains "/charts/" .Template.BasePath) -}}
{{- /* The parent chart needs the release's name, unless an older version of this chart took it. */ -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $containers := dig "spec" "template" "spec" "containers" list $installed -}}
{{- $taken := false -}}
{{- if $containers -}}
{{- $taken = eq (first $containers).name "warren" -}}
{{- else -}}
{{- /* A claim outlives its StatefulSet. Those of this chart have a name label and no instance. */ -}}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name) -}}
{{- $labels := dig "metadata" "labels" dict $claim -}}
{{- $taken = eq (get $labels "app.kubernetes.io/name") $name -}}
{{- if hasKey $labels "app.kubernetes.io/instance" }}{{ $taken = false }}{{ end -}}
{{- end -}}
{{- if not $taken -}}
{{- $name = printf "%s-%s" $name (kebabcase .Chart.Name) -}}
{{- end -}}
{{- end -}}
{{- /* The name of a CronJob has at most 52 characters, including "-restore". */ -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,42}[a-z0-9])?$" $name) -}}
{{- fail "the name must be a DNS label of at most 44 characters: set fullnameOverride" -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{/* Also the selector. It differs between releases, so that they can share a namespace. */}}
{{- define "warren.labels" -}}
{app.kubernetes.io/name: {{ include "warren.name" . }}}
{{- end }}

{{/* Not for selectors and claim templates, which cannot be changed. */}}
{{- define "warren.objectLabels" -}}
{{ merge (include "warren.labels" . | fromYaml) (.Values.commonLabels | default dict) | toJson }}
{{- end }}

{{/* For the pods of a job. Arguments: the root context, and the suffix of the name. */}}
{{- define "warren.jobLabels" -}}
{{- $name := printf "%s-%s" (include "warren.name" (first .)) (last .) -}}
{{ merge (dict "app.kubernetes.io/name" $name) ((first .).Values.commonLabels | default dict) | toJson }}
{{- end }}

{{/* Empty: the namespace's default account. */}}
{{- define "warren.serviceAccount" -}}
{{- $account := .Values.serviceAccount | default dict }}
{{- if $account.name }}{{ $account.name }}{{ else if $account.create }}{{ include "warren.name" . }}{{ end }}
{{- end }}

{{- define "warren.userSecret" -}}
{{ .Values.defaultUser.secretName | default (print (include "warren.name" .) "-default-user") }}
{{- end }}

{{- define "warren.shutdownTimeoutMs" -}}
{{ dig "warren.shutdown_timeout_ms" 3600000 (.Values.settings | default dict) | int }}
{{- end }}

{{- define "warren.clientPorts" -}}
{{- if not .Values.tls.clients.closePlainPorts }}
amqp: 5672
http: 15672
{{- range .Values.protocols }}
{{ . }}: {{ get (dict "kafka" 9092 "mqtt" 1883 "stomp" 61613 "stream" 5552 "web-mqtt" 15675 "web-stomp" 15674) . }}
{{- end }}
{{- end }}
{{- if .Values.tls.clients.secretName }}
amqps: 5671
https: 15671
{{- range .Values.protocols }}
{{ . }}-tls: {{ get (dict "kafka" 9093 "mqtt" 8883 "stomp" 61614 "stream" 5551 "web-mqtt" 15676 "web-stomp" 15673) . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "warren.managementService" -}}
{{ include "warren.name" . }}{{ if not (dig "management" true .Values.service) }}-management{{ end }}
{{- end }}

{{/* What the pods of nodes and of jobs have in common. */}}
{{- define "warren.pod" -}}
enableServiceLinks: false
automountServiceAccountToken: false
{{- $security := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch"
      "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not .Values.assignedUid }}
{{- $_ := merge $security (dict "runAsUser" 5672 "runAsGroup" 5672 "fsGroup" 5672) }}
{{- end }}
{{- range $key, $value := .Values.podSecurityContext }}
{{- $_ := set $security $key $value }}
{{- end }}
securityContext: {{ toJson $security }}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "warren.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Kubernetes copies the zone from a node to its pods since 1.35. */}}
{{- define "warren.looksUpZone" -}}
{{- $lookup := .Values.zoneLookup | default "auto" }}
{{- $isOld := semverCompare "<1.35.0-0" .Capabilities.KubeVersion.Version }}
{{- if or (eq $lookup "always") (and (eq $lookup "auto") $isOld) }}true{{ end }}
{{- end }}

{{- define "warren.hasScaleDownHook" -}}
{{- if dig "enabled" true (.Values.scaleDown | default dict) }}true{{ end }}
{{- end }}

{{/*
The check without the hook. Deleting the pods of two members can cost a queue its quorum. A node
that has left is not ready.
*/}}
{{- define "warren.checkScaleDown" -}}
{{- $name := include "warren.name" . }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- range untilStep (int $.Values.replicas) (int .spec.replicas) 1 }}
{{- $pod := printf "%s-%d" $name . }}
{{- range lookup "v1" "Pod" $.Release.Namespace $pod | dig "status" "conditions" list }}
{{- if and (eq .type "Ready") (eq .status "True") }}
{{- fail (printf "before you lower replicas, run: warrenctl leave warren@%s.%s-nodes" $pod $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/*
A node with an empty volume enforces TLS at once, so it cannot join nodes that have none. A rollout
replaces those only after the new pods are ready, and would wait for ever.
*/}}
{{- define "warren.checkTlsScaleUp" -}}
{{- $name := include "warren.name" . }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $count := dig "spec" "replicas" 0 $installed | int }}
{{- if and (gt $count 0) (gt (int .Values.replicas) $count) }}
{{- $pods := list $installed.spec.template }}
{{- range until $count }}
{{- $pods = append $pods (lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .)) }}
{{- end }}
{{- range compact $pods }}
{{- if not (contains `"WARREN_CLUSTER_TLS"` (toJson .spec.containers)) }}
{{- fail (printf "new pods with TLS cannot join nodes without it: turn on tls.nodes with replicas: %d, wait for the rollout, and then raise replicas" $count) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/*
kafka.external with its defaults and the address to advertise, or nothing if it is off. The address
does not depend on the number of pods, so scaling restarts none.
*/}}
{{- define "warren.kafkaExternal" -}}
{{- $given := dig "external" dict (.Values.kafka | default dict) }}
{{- if $given.type }}
{{- if not (has "kafka" (.Values.protocols | default list)) }}
{{- fail "kafka.external needs kafka among the protocols" }}
{{- end }}
{{- $external := merge (deepCopy $given) (dict "firstNodePort" 30920) }}
{{- if eq $given.type "NodePort" }}
{{- if gt (int .Values.replicas) 10 }}
{{- fail "kafka.external.type NodePort works for up to 10 replicas: use LoadBalancer" }}
{{- end }}
{{- if semverCompare "<1.28.0-0" .Capabilities.KubeVersion.Version }}
{{- fail "kafka.external.type NodePort needs Kubernetes 1.28: use LoadBalancer" }}
{{- end }}
{{- $_ := set $external "address" (printf "%s:%d$(POD_INDEX)"
      ($given.host | default "$(HOST_IP)") (div (int $external.firstNodePort) 10)) }}
{{- else if contains "$(POD_NAME)" ($given.host | default "") }}
{{- $_ := set $external "address" (print $given.host ":9094") }}
{{- else }}
{{- fail "kafka.external.host must contain $(POD_NAME), so that each load balancer has its own name" }}
{{- end }}
{{- toYaml $external }}
{{- end }}
{{- end }}

{{- define "warren.archiveUrl" -}}
{{ dig "url" "" (.Values.archive | default dict) }}
{{- end }}

{{- define "warren.restoreUrl" -}}
{{ dig "url" "" (.Values.restore | default dict) }}
{{- end }}

{{- define "warren.checkRestore" -}}
{{- $source := include "warren.restoreUrl" . }}
{{- if $source }}
{{- if eq (clean $source) (include "warren.archiveUrl" . | clean) }}
{{- fail (printf "a restored cluster cannot write into the archive that it comes from: set archive.url to another place than %s, or empty it" $source) }}
{{- end }}
{{- range $key, $_ := .Values.settings }}
{{- if hasPrefix "cluster_formation." $key }}
{{- fail (printf "with %s, the pods could bootstrap an empty cluster during the restore: remove it from settings" $key) }}
{{- end }}
{{- end }}
{{- else if dig "until" "" (.Values.restore | default dict) }}
{{- fail "restore.until needs restore.url" }}
{{- end }}
{{- end }}
