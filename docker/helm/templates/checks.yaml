{{- /* Refuses what values.schema.json can't express or explain. Each template prints one line for each problem. */}}

{{- define "millrace.clusterProblems" }}
  {{- $issuer := .Values.tls.certManager.issuerRef }}
  {{- if .Values.insecure }}
    {{- if or .Values.tls.existingSecret $issuer (.Values.tls.caBundle).configMap .Values.auth.existingSecret .Values.users }}
      insecure: true turns TLS and logins off. Remove it, or remove tls, auth and users.
    {{- end }}
  {{- else }}
    {{- if not (or .Values.tls.existingSecret $issuer) }}
      The certificate is missing. Set tls.existingSecret or tls.certManager.issuerRef. For a cluster without TLS and logins, set insecure=true.
    {{- else if and .Values.tls.existingSecret $issuer }}
      Set only one of tls.existingSecret and tls.certManager.issuerRef.
    {{- else if and $issuer (not $issuer.name) }}
      Set tls.certManager.issuerRef.name.
    {{- end }}
    {{- if not .Values.auth.existingSecret }}
      The passwords are missing. Set auth.existingSecret to a Secret with node-password, admin-password and metrics-token.
    {{- end }}
  {{- end }}
  {{- if lt (int .Values.brokers) (include "millrace.controllers" . | int) }}
    Three controllers need three pods. Set brokers to 3 or more, or controllers=1 for a new cluster.
  {{- end }}
  {{- if not (regexMatch "^[a-z]([a-z0-9-]{0,48}[a-z0-9])?$" (include "millrace.name" .)) }}
    {{ include "millrace.name" . | quote }} can't name the Services. Set fullnameOverride to at most 50 small letters, digits and hyphens, with a letter first.
  {{- end }}
  {{- if regexMatch "^[^@]*:[^/]*$" .Values.image.repository }}
    image.repository has a tag. Move it to image.tag.
  {{- end }}
  {{- $config := .Values.config | default dict }}
  {{- $hasDefaults := and (get $config "default.replication.factor") (get $config "min.insync.replicas") }}
  {{- if and (regexMatch `^v?0\.[0-6]\.` (toString .Values.image.tag)) (eq (include "millrace.controllers" .) "3") (not $hasDefaults) }}
    An image before 0.7.0 gives new topics one replica. Change image.tag, or add default.replication.factor: 3 and min.insync.replicas: 2 to config.
  {{- end }}
  {{- if not (regexMatch `^[0-9]+(\.[0-9]+)?[MGTP]i?$` .Values.persistence.size) }}
    persistence.size needs a unit of Kubernetes, such as 20Gi.
  {{- end }}
  {{- if eq (toString .Values.persistence.storageClass) "-" }}
    persistence.storageClass can't be "-". Give your volumes a class, and name it here.
  {{- end }}
  {{- if not (regexMatch `^(?i)([1-9][0-9]*(\.[0-9]+)?([kmg]i?b)?)?$` (.Values.jobs.throttle | default "" | include "millrace.text")) }}
    jobs.throttle needs bytes a second, such as 50MB.
  {{- end }}
  {{- $alerts := .Files.Get "files/alerts.yaml" | fromYaml | keys | sortAlpha }}
  {{- range .Values.metrics.prometheusRule.disabledAlerts }}
    {{- if not (has . $alerts) }}
      There is no alert {{ quote . }} to disable. Choose from {{ join ", " $alerts }}.
    {{- end }}
  {{- end }}
  {{- if and .Values.metrics.prometheusRule.enabled (not .Values.metrics.serviceMonitor.enabled) }}
    The alerts need the labels of the ServiceMonitor. Set metrics.serviceMonitor.enabled=true.
  {{- end }}
{{- end }}

{{- /* A quantity of Kubernetes in bytes. */}}
{{- define "millrace.bytes" }}
  {{- $text := include "millrace.text" . }}
  {{- $unit := regexFind "[A-Za-z]*$" $text }}
  {{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 0x400 "Mi" 0x100000 "Gi" 0x40000000 "Ti" 0x10000000000 }}
  {{- mulf (trimSuffix $unit $text) (get $factors $unit | default 0) | int64 }}
{{- end }}

{{- define "millrace.memoryProblems" }}
  {{- range $place, $resources := dict "resources" .Values.resources "jobs.resources" .Values.jobs.resources }}
    {{- with (($resources).limits).memory }}
      {{- $limit := include "millrace.bytes" . | int64 }}
      {{- if lt $limit (include "millrace.bytes" "256Mi" | int64) }}
        {{ $place }}.limits.memory must be at least 256Mi. Write the unit as Mi or Gi.
      {{- else if lt $limit (($resources.requests).memory | default 0 | include "millrace.bytes" | int64) }}
        {{ $place }}.requests.memory exceeds the limit of {{ . }}. Raise {{ $place }}.limits.memory too.
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- define "millrace.externalProblems" }}
  {{- $external := .Values.external }}
  {{- if $external.enabled }}
    {{- if not (regexMatch `^(\{nodeIP\}|([A-Za-z0-9.-]|\{id\})+)$` $external.host) }}
      Set external.host to the name that clients dial, without a port, such as broker-{id}.example.com. With NodePort it may be {nodeIP}.
    {{- else if and (ne $external.type "NodePort") (or (eq $external.host "{nodeIP}") (and (gt (int .Values.brokers) 1) (not (contains "{id}" $external.host)))) }}
      Each broker needs its own address. Put {id} into external.host, or set external.type=NodePort.
    {{- else if and (eq $external.host "{nodeIP}") .Values.tls.certManager.issuerRef (not .Values.tls.certManager.ipAddresses) }}
      The certificate must name the machines of {nodeIP}. List them in tls.certManager.ipAddresses.
    {{- end }}
    {{- if and $external.loadBalancerSourceRanges (ne $external.type "LoadBalancer") }}
      external.loadBalancerSourceRanges protects only a LoadBalancer. Remove it, or change external.type.
    {{- end }}
  {{- end }}
{{- end }}

{{- /* No line repeats the URL or the endpoint, which may hold a password. */}}
{{- define "millrace.bucketProblems" }}
  {{- $bucket := .Values.bucket | default dict }}
  {{- $url := $bucket.url | default "" }}
  {{- $forS3 := or $bucket.endpoint $bucket.region $bucket.existingSecret $bucket.useRole }}
  {{- $hasOwnKeys := false }}
  {{- range .Values.extraEnv }}{{ if eq .name "AWS_ACCESS_KEY_ID" }}{{ $hasOwnKeys = true }}{{ end }}{{ end }}
  {{- if not $url }}
    {{- if or $forS3 $bucket.tiering }}
      bucket.url is missing. Set it to s3://bucket/prefix, or remove the other values of bucket.
    {{- end }}
  {{- else if or (regexMatch `^\w+://[^/]*(@|:.*@)` $url) (contains "@" ($bucket.endpoint | default "")) }}
    A password in bucket.url or bucket.endpoint would be readable in the pod's arguments. Use bucket.existingSecret.
  {{- else if not (regexMatch `^(s3://[\w.-]+(/|$)|file:///)` $url) }}
    bucket.url must be s3://bucket/prefix or file:///folder. The address of a server belongs in bucket.endpoint.
  {{- else if not (or (dig "backup" true $bucket) $bucket.tiering) }}
    The bucket would stay empty. Set bucket.backup or bucket.tiering to true, or remove bucket.url.
  {{- else if hasPrefix "file:" $url }}
    {{- $isMounted := false }}
    {{- range .Values.extraVolumeMounts }}
      {{- if hasPrefix (print "file://" (trimSuffix "/" .mountPath) "/") (print $url "/") }}{{ $isMounted = true }}{{ end }}
    {{- end }}
    {{- if $forS3 }}
      bucket.url names a folder. Remove bucket.endpoint, region, existingSecret and useRole.
    {{- else if not $isMounted }}
      The folder of bucket.url must be on a volume that all pods share. Add it with extraVolumes and extraVolumeMounts.
    {{- end }}
  {{- else if and $bucket.endpoint (not (regexMatch "^https?://" $bucket.endpoint)) }}
    bucket.endpoint must begin with https:// or http://.
  {{- else if and $bucket.existingSecret $bucket.useRole }}
    Set only one of bucket.existingSecret and bucket.useRole.
  {{- else if not (or $bucket.existingSecret $bucket.useRole $hasOwnKeys) }}
    The bucket's credentials are missing. Set bucket.existingSecret to a Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or bucket.useRole=true.
  {{- else if and $bucket.useRole (not .Values.serviceAccountName) }}
    bucket.useRole needs the account that has the role. Set serviceAccountName.
  {{- end }}
  {{- if not (or $bucket.tiering (get (.Values.config | default dict) "remote.log.storage.system.enable")) }}
    {{- range .Values.topics }}
      {{- if eq (get (.config | default dict) "remote.storage.enable" | toString | lower) "true" }}
        topic {{ .name }}: remote.storage.enable needs a bucket. Set bucket.url and bucket.tiering=true.
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* The key of the table that shares the longest beginning and end with a misspelt one. Takes both. */}}
{{- define "millrace.nearestKey" }}
  {{- $key := last . | lower | replace "_" "." }}
  {{- $nearest := "" }}
  {{- $best := div (len $key) 2 }}
  {{- range $known, $_ := first . }}
    {{- $score := 0 }}
    {{- range untilStep 1 (len $key | add1 | int) 1 }}
      {{- if hasPrefix (trunc . $key) $known }}{{ $score = add1 $score }}{{ end }}
      {{- if hasSuffix (trunc (sub 0 . | int) $key) $known }}{{ $score = add1 $score }}{{ end }}
    {{- end }}
    {{- if gt $score $best }}{{ $best = $score }}{{ $nearest = $known }}{{ end }}
  {{- end }}
  {{- $nearest }}
{{- end }}

{{- /* Takes a map with place, config, and the table of keys. */}}
{{- define "millrace.keyProblems" }}
  {{- $forms := dict "int" `^-?\d+$` "long" `^-?\d+$` "double" `^-?[\d.]+(e-?\d+)?$` "boolean" "^(?i)(true|false)$" }}
  {{- range $key, $value := .config }}
    {{- $plain := regexReplaceAll `^listener\.name\.\w+\.((plain|oauthbearer|scram-sha-\d+)\.)?` $key "" }}
    {{- $rule := get $.table $plain | default dict }}
    {{- $text := include "millrace.text" $value }}
    {{- if kindIs "map" $value }}
      {{ $.place }}: {{ $key }} is nested. Write each key with its dots. After --set, escape them: 'config.log\.retention\.ms=1000'.
    {{- else if or (not $rule) (and (ne $plain $key) (not $rule.scope)) }}
      {{ $.place }}: there is no key {{ $key }}. {{ with include "millrace.nearestKey" (list $.table $plain) }}Did you mean {{ . }}? If it is a key that only Kafka needs, remove it.{{ else }}Remove it.{{ end }}
    {{- else if and (kindIs "float64" $value) (gt (float64 $value) 9007199254740991.0) }}
      {{ $.place }}: Helm would round the value of {{ $key }}. Put it in quotes.
    {{- else if not (or (kindIs "invalid" $value) (contains "${" $text)) }}
      {{- $isValid := regexMatch (get $forms $rule.type) $text }}
      {{- if and (hasKey $rule "min") (lt (float64 $text) $rule.min) }}{{ $isValid = false }}{{ end }}
      {{- if and (hasKey $rule "max") (gt (float64 $text) $rule.max) }}{{ $isValid = false }}{{ end }}
      {{- range $rule.values | empty | ternary list (splitList "," $text | compact) }}
        {{- if not (has (trim . | lower) (join "," $rule.values | lower | splitList ",")) }}{{ $isValid = false }}{{ end }}
      {{- end }}
      {{- if not $isValid }}
        {{ $.place }}: {{ $key }} can't be {{ quote $text }}. Give a value of type {{ $rule.type }}{{ with $rule.unit }} ({{ . }}){{ end }}{{ with $rule.valid }}: {{ . }}{{ end }}.
      {{- else if and (eq $rule.type "password") (not (contains "certificate" $key)) }}
        {{ $.place }}: {{ $key }} would be readable in the pod's arguments. Load a Secret with extraEnv, and write ${env:NAME}.
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- define "millrace.configProblems" }}
  {{- include "millrace.keyProblems" (dict "place" "config" "config" .Values.config "table" (.Files.Get "files/server-keys.yaml" | fromYaml)) }}
  {{- $own := include "millrace.ownSettings" . | fromYaml }}
  {{- range $key, $value := .Values.config }}
    {{- if eq $key "schema.registry.listeners" }}
      config: the chart decides {{ $key }}. Remove it, and set schemaRegistry.enabled=true.
    {{- else if and (hasKey $own $key) (hasPrefix "remote." $key) }}
      config: the chart decides {{ $key }}. Remove it, and use the values of bucket.
    {{- else if or (hasKey $own $key) (eq $key "security.transition") }}
      config: the chart decides {{ $key }}. Remove it, and use the values controllers, external, tls, auth and insecure.
    {{- else if eq $key "cordoned.log.dirs" }}
      config: {{ $key }} has no effect here. Remove it, and run `millrace broker cordon`.
    {{- else if and (eq $key "feature.level.hold") (has (toString $value | trim) (list "0" "1" "2" "3" "4")) }}
      config: {{ $key }} can't be below 5. Run `millrace feature upgrade`, and remove the key or set it to 5.
    {{- else if and (eq $key "default.replication.factor") (gt (int $value) (int $.Values.brokers)) }}
      config: {{ $key }} exceeds the number of brokers. Lower it, or raise brokers.
    {{- end }}
  {{- end }}
{{- end }}

{{- define "millrace.topicProblems" }}
  {{- $table := .Files.Get "files/topic-keys.yaml" | fromYaml }}
  {{- $seen := dict }}
  {{- range .Values.topics }}
    {{- if not (regexMatch `^[\w.-]{1,249}$` .name) }}
      topic {{ quote .name }}: choose a name of letters, digits, ".", "_" and "-".
    {{- else if hasKey $seen .name }}
      topic {{ .name }} is listed twice. Join the entries.
    {{- else if gt (int .replicationFactor) (int $.Values.brokers) }}
      topic {{ .name }}: replicationFactor exceeds the number of brokers. Lower it, or raise brokers.
    {{- end }}
    {{- $_ := set $seen .name true }}
    {{- include "millrace.keyProblems" (dict "place" (print "topic " .name) "config" .config "table" $table) }}
  {{- end }}
{{- end }}

{{- define "millrace.userProblems" }}
  {{- $seen := dict }}
  {{- range $user := .Values.users }}
    {{- if eq .name "node" }}
      The user node belongs to the brokers. Choose another name.
    {{- else if hasKey $seen .name }}
      user {{ .name }} is listed twice. Join the entries.
    {{- end }}
    {{- $_ := set $seen .name true }}
    {{- range .acls }}
      {{- $topics := or .topics .topicPrefixes }}
      {{- $groups := or .groups .groupPrefixes }}
      {{- if not (or .producer .consumer .operations) }}
        user {{ $user.name }}: an ACL has no rights. Add producer, consumer or operations.
      {{- else if and .deny (or .producer .consumer) }}
        user {{ $user.name }}: deny does not go with producer or consumer. List the operations to deny.
      {{- else if and .consumer (not (and $topics $groups)) }}
        user {{ $user.name }}: consumer needs topics and groups. A reader without a group needs only operations: [read].
      {{- else if and (not $topics) (or .producer (not (or $groups .transactionalIds .transactionalIdPrefixes .cluster))) }}
        user {{ $user.name }}: an ACL lacks its resource. Add one, such as topics: [orders].
      {{- else if and (not .allowUnmatchable) (regexMatch `[^"]\*|\*[^"]` (toJson .)) }}
        user {{ $user.name }}: * is a wildcard only on its own. Use topicPrefixes, groupPrefixes or transactionalIdPrefixes, without *.
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* Takes the root, the name of a Secret, and the keys that it needs. */}}
{{- define "millrace.secretProblems" }}
  {{- $namespace := (first .).Release.Namespace }}
  {{- $name := index . 1 }}
  {{- with lookup "v1" "Secret" $namespace $name }}
    {{- $data := .data | default dict }}
    {{- range slice $ 2 }}
      {{- if not (get $data .) }}
        The Secret {{ $name }} has no {{ . }}. Add that key.
      {{- end }}
    {{- end }}
  {{- else }}
    {{- /* Every namespace has this ConfigMap, so it tells whether `lookup` works. */}}
    {{- if and (first $).Chart.IsRoot (first $).Values.jobs.checkConfig (lookup "v1" "ConfigMap" $namespace "kube-root-ca.crt") }}
      The namespace {{ $namespace }} has no Secret {{ $name }}. Create it first, with {{ slice $ 2 | join ", " }}.
    {{- end }}
  {{- end }}
{{- end }}

{{- /* These need a cluster. Without one, the hooks and the API server refuse the same mistakes. */}}
{{- define "millrace.liveProblems" }}
  {{- with lookup "v1" "ConfigMap" .Release.Namespace (include "millrace.appliedName" .) }}
    {{- range splitList "," .data.fixed }}
      {{- if not (has . (include "millrace.fixedValues" $ | splitList ",")) }}
        This cluster was made with {{ . }}, which can't change. Add --set {{ . }}, or install a second release and move the data.
      {{- end }}
    {{- end }}
  {{- else }}
    {{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" (include "millrace.name" .)) }}
    {{- range dig "metadata" "annotations" "millrace/fixed" "" $claim | splitList "," | compact }}
      {{- if not (has . (include "millrace.fixedValues" $ | splitList ",")) }}
        An earlier release has left volumes that were made with {{ . }}. Add --set {{ . }}, choose another name, or delete those claims with all their records.
      {{- end }}
    {{- end }}
  {{- end }}
  {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "millrace.name" .) }}
    {{- $before := dig "metadata" "annotations" "millrace/values" "" (first .spec.volumeClaimTemplates) }}
    {{- if and $before (ne $before (include "millrace.volumeValues" $)) }}
      A StatefulSet can't change its volumes. Keep {{ $before }}. Or enlarge each claim, run `kubectl -n {{ $.Release.Namespace }} delete statefulset {{ .metadata.name }} --cascade=orphan`, and upgrade again.
    {{- end }}
  {{- end }}
  {{- $tlsKeys := empty (.Values.tls.caBundle).configMap | ternary (list "tls.key" "tls.crt" "ca.crt") (list "tls.key" "tls.crt") }}
  {{- with .Values.tls.existingSecret }}{{ include "millrace.secretProblems" (concat (list $ .) $tlsKeys) }}{{ end }}
  {{- with .Values.auth.existingSecret }}{{ include "millrace.secretProblems" (list $ . "node-password" "admin-password" "metrics-token") }}{{ end }}
  {{- with (.Values.bucket).existingSecret }}{{ include "millrace.secretProblems" (list $ . "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY") }}{{ end }}
  {{- range .Values.users }}
    {{- with .passwordSecret }}{{ include "millrace.secretProblems" (list $ .name (.key | default "password")) }}{{ end }}
  {{- end }}
{{- end }}

{{- $problems := "" }}
{{- range list "cluster" "memory" "external" "bucket" "config" "topic" "user" "live" }}
  {{- $problems = print $problems (include (printf "millrace.%sProblems" .) $) }}
{{- end }}
{{- if $problems }}
  {{- fail (print "\n" (regexReplaceAll `\n\s*` $problems "\n- ") "\n\nSee docs/operate/kubernetes.md.") }}
{{- end }}
