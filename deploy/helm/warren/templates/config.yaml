{{- $name := include "warren.name" . }}
{{- $settings := dict "data_dir" "/var/lib/warren" "cluster_name" $name
      "management.tcp.ip" "0.0.0.0" "loopback_users" "guest" "log.console" true
      "warren.shutdown_timeout_ms" (include "warren.shutdownTimeoutMs" . | int) }}
{{- $looksUpZone := include "warren.looksUpZone" . }}
{{- if not $looksUpZone }}
{{- $_ := set $settings "warren.zone" "$(KUBERNETES_ZONE)" }}
{{- end }}
{{- /* Three pods bootstrap the cluster, and the others join. So scaling restarts no pod. */}}
{{- $isSingle := eq (int .Values.replicas) 1 }}
{{- /* During a restore, no pod bootstraps a cluster. */}}
{{- $restores := include "warren.restoreUrl" . }}
{{- if or $isSingle $restores }}
{{- /* After `kubectl scale`, a first pod with an empty volume must find the others. */}}
{{- $_ := set $settings "cluster.join" (print $name "-nodes") }}
{{- end }}
{{- range until (empty $restores | ternary (ternary 1 3 $isSingle) 0) }}
{{- $_ := set $settings (printf "cluster_formation.classic_config.nodes.%d" (add1 .))
      (printf "warren@%s-%d.%s-nodes" $name . $name) }}
{{- end }}
{{- if .Values.definitions.secretName }}
{{- $_ := set $settings "load_definitions" "/etc/warren-definitions/definitions.json" }}
{{- end }}
{{- $s3 := .Values.s3 | default dict }}
{{- range $key, $value := dict "endpoint" $s3.endpoint "region" $s3.region
      "credentials_file" (and $s3.secretName "/etc/warren-s3/credentials")
      "cacertfile" (and $s3.caSecretName "/etc/warren-tls/s3/ca.crt") }}
{{- with $value }}
{{- $_ := set $settings (print "s3." $key) . }}
{{- end }}
{{- end }}
{{- $ports := include "warren.clientPorts" . | fromYaml }}
{{- range .Values.protocols }}
{{- $prefix := replace "-" "_" . }}
{{- $isWeb := hasPrefix "web-" . }}
{{- $_ := set $settings (print $prefix ".enabled") true }}
{{- if not (hasKey $ports .) }}
{{- $_ := set $settings (print $prefix (ternary ".tcp.port" ".listeners.tcp" $isWeb)) "none" }}
{{- end }}
{{- with get $ports (print . "-tls") }}
{{- $_ := set $settings (print $prefix (ternary ".ssl.port" ".listeners.ssl.default" $isWeb)) . }}
{{- if $isWeb }}
{{- $_ := set $settings (print $prefix ".ssl.certfile") "/etc/warren-tls/server/tls.crt" }}
{{- $_ := set $settings (print $prefix ".ssl.keyfile") "/etc/warren-tls/server/tls.key" }}
{{- end }}
{{- end }}
{{- end }}
{{- range .Values.protocols }}
{{- if has . (list "kafka" "stream") }}
{{- /* A node's own name does not resolve in other namespaces. */}}
{{- $_ := set $settings (print . ".advertised_host")
      (printf "$(POD_NAME).%s-nodes.%s.svc" $name $.Release.Namespace) }}
{{- end }}
{{- end }}
{{- with include "warren.kafkaExternal" . | fromYaml }}
{{- with $ports.kafka }}
{{- /* A named listener replaces the default one. */}}
{{- $_ := set $settings "kafka.listeners.tcp.default" . }}
{{- end }}
{{- $transport := empty $.Values.tls.clients.secretName | ternary "tcp" "ssl" }}
{{- $_ := set $settings (printf "kafka.listeners.%s.external" $transport) 9094 }}
{{- $_ := set $settings (printf "kafka.advertised_listeners.%s.external" $transport) .address }}
{{- end }}
{{- range $key, $value := .Values.settings }}
{{- $_ := set $settings $key $value }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-config
  {{- with .Values.commonLabels }}
  labels: {{ toJson . }}
  {{- end }}
data:
  warren.conf: |
    {{- if $looksUpZone }}
    include /etc/warren-zone/*.conf
    {{- end }}
    {{- /* toJson prints a large number without an exponent. */}}
    {{- range $key, $value := $settings }}
    {{ $key }} = {{ kindIs "string" $value | ternary $value (toJson $value) }}
    {{- end }}
