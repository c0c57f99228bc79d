{{/*
How a node is started. Nothing here may depend on brokers, topics or users, or changing them would restart the pods.
Settings are flags, because the command line in the pod would take MILLRACE_SSL_… variables for its own.
*/}}

{{/* The keys that `config` can't set. Kubernetes fills in $(NAME), and the node fills in ${…}. */}}
{{- define "millrace.ownSettings" -}}
{{- $host := include "millrace.podHost" (list . "$(NODE_ID)") }}
{{- $voters := list }}
{{- range until (include "millrace.controllers" . | int) }}
  {{- $voters = append $voters (printf "%d@%s:9093" . (include "millrace.podHost" (list $ .))) }}
{{- end }}
{{- $protocol := .Values.insecure | ternary "PLAINTEXT" "SASL_SSL" }}
{{- $listeners := "INTERNAL://:9091,CLIENT://:9092" }}
{{- $advertised := printf "INTERNAL://%s:9091,CLIENT://%s:9092" $host $host }}
{{- $protocols := printf "INTERNAL:%s,CLIENT:%s,CONTROLLER:%s" $protocol $protocol $protocol }}
{{- if .Values.external.enabled }}
  {{- $outside := .Values.external.host | replace "{id}" "$(NODE_ID)" | replace "{nodeIP}" "$(NODE_IP)" }}
  {{- $listeners = print $listeners ",EXTERNAL://:9094" }}
  {{- $advertised = print $advertised ",EXTERNAL://" $outside ":${env:EXTERNAL_PORT}" }}
  {{- $protocols = print $protocols ",EXTERNAL:" $protocol }}
{{- end -}}
node.id: $(NODE_ID)
process.roles: ${env:ROLES}
log.dirs: /var/lib/millrace
controller.quorum.voters: {{ join "," $voters }}
controller.listener.names: CONTROLLER
inter.broker.listener.name: INTERNAL
listeners: {{ $listeners }}${env:CONTROLLER_LISTENER}
advertised.listeners: {{ $advertised }}${env:CONTROLLER_ADVERTISED}
listener.security.protocol.map: {{ $protocols }}
allow.insecure: {{ .Values.insecure | quote }}
{{- /* After `helm upgrade --reuse-values` from an older chart, schemaRegistry is missing. */}}
{{- if (.Values.schemaRegistry).enabled }}
schema.registry.listeners: {{ .Values.insecure | ternary "" "HTTPS://" }}0.0.0.0:8081
{{- end }}
{{- if (.Values.bucket).url }}
{{- range $key, $value := pick .Values.bucket "url" "endpoint" "region" }}
{{- if $value }}
remote.storage.{{ $key }}: {{ replace "$" "$$" $value | toJson }}
{{- end }}
{{- end }}
remote.storage.credentials: {{ if .Values.bucket.useRole }}aws{{ else }}environment{{ end }}
remote.backup.enable: {{ dig "backup" true .Values.bucket | quote }}
remote.log.storage.system.enable: {{ dig "tiering" false .Values.bucket | quote }}
{{- end }}
{{- if .Values.insecure }}
http.listeners: 0.0.0.0:8092
{{- else }}
http.listeners: HTTPS://0.0.0.0:8092
http.metrics.token: ${file:/etc/millrace/auth/metrics-token}
ssl.keystore.key: /etc/millrace/tls/tls.key
ssl.keystore.certificate.chain: /etc/millrace/tls/tls.crt
ssl.truststore.location: /etc/millrace/tls/ca.crt
sasl.mechanism.inter.broker.protocol: SCRAM-SHA-512
{{- range list "internal" "controller" }}
listener.name.{{ . }}.sasl.enabled.mechanisms: SCRAM-SHA-512
listener.name.{{ . }}.sasl.node.username: node
listener.name.{{ . }}.sasl.node.password: ${file:/etc/millrace/auth/node-password}
{{- end }}
initial.user.name: admin
initial.user.password: ${file:/etc/millrace/auth/admin-password}
authorizer.class.name: StandardAuthorizer
{{- end }}
{{- end }}

{{- define "millrace.settings" -}}
{{- $settings := include "millrace.ownSettings" . | fromYaml }}
{{- if .Values.rackLabel }}{{ $_ := set $settings "broker.rack" "$(RACK)" }}{{ end }}
{{- /* Volumes and images can keep the other pods away for minutes. */}}
{{- $_ := set $settings "initial.broker.registration.timeout.ms" "600000" }}
{{- range $key, $value := .Values.config }}
  {{- if not (kindIs "invalid" $value) }}
    {{- /* Kubernetes turns $$ into $, so it expands nothing in the user's text. */}}
    {{- $_ := set $settings $key (include "millrace.text" $value | replace "$" "$$") }}
  {{- end }}
{{- end }}
{{- if not .Values.insecure }}
  {{- $_ := set $settings "super.users" (list "User:admin" (get $settings "super.users") | compact | join ";") }}
{{- end }}
{{- toYaml $settings }}
{{- end }}

{{/*
Takes a map with root; script, which gets the settings as its arguments; id, the source of the variable NODE_ID; and maybe
env, more variables, and mayLackSecrets.
*/}}
{{- define "millrace.nodeProcess" -}}
{{- with .root -}}
image: {{ include "millrace.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{- toYaml .Values.containerSecurityContext | nindent 2 }}
terminationMessagePolicy: FallbackToLogsOnError
command:
  - sh
  - -ec
  - |
    export ROLES=broker CONTROLLER_LISTENER= CONTROLLER_ADVERTISED=
    if [ "$NODE_ID" -lt {{ include "millrace.controllers" . }} ]; then
      ROLES=broker,controller
      CONTROLLER_LISTENER=,CONTROLLER://:9093
      CONTROLLER_ADVERTISED=,CONTROLLER://{{ include "millrace.podHost" (list . "$NODE_ID") }}:9093
    fi
    {{- with .Values.external }}
    {{- if .enabled }}
    export EXTERNAL_PORT={{ if eq .type "NodePort" }}$$(({{ .firstNodePort }} + NODE_ID)){{ else }}{{ .port }}{{ end }}
    {{- end }}
    {{- end }}
    {{- $.script | nindent 4 }}
  - sh
args:
  {{- range $key, $value := include "millrace.settings" . | fromYaml }}
  - {{ printf "--set=%s=%s" $key $value | toJson }}
  {{- end }}
env:
  - { name: NODE_ID, {{ $.id }} }
  - { name: NODE_IP, valueFrom: { fieldRef: { fieldPath: status.hostIP } } }
  {{- with .Values.rackLabel }}
  - { name: RACK, valueFrom: { fieldRef: { fieldPath: "metadata.labels['{{ . }}']" } } }
  {{- end }}
  {{- include "millrace.nodeLogin" . | nindent 2 }}
  {{- with $secret := (.Values.bucket).existingSecret }}
  {{- range $key, $isOptional := dict "AWS_ACCESS_KEY_ID" false "AWS_SECRET_ACCESS_KEY" false "AWS_SESSION_TOKEN" true }}
  - { name: {{ $key }}, valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: {{ $key }}, optional: {{ or $isOptional (not (empty $.mayLackSecrets)) }} } } }
  {{- end }}
  {{- end }}
  {{- with $.env }}{{ . | nindent 2 }}{{ end }}
  {{- with .Values.extraEnv }}{{ toYaml . | nindent 2 }}{{ end }}
volumeMounts:
  - { name: data, mountPath: /var/lib/millrace }
  {{- include "millrace.mounts" . | nindent 2 }}
  {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}
{{- end }}
