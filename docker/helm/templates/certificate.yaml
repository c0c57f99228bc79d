{{- if .Values.tls.certManager.issuerRef }}
{{- $name := include "millrace.name" . }}
{{- $short := printf "%s.%s" $name .Release.Namespace }}
{{- $names := list (print "*." (include "millrace.podDomain" .)) (include "millrace.serviceHost" .) (print $short ".svc") $short $name "localhost" }}
{{- $addresses := .Values.tls.certManager.ipAddresses }}
{{- if and .Values.external.enabled (not (contains "{nodeIP}" .Values.external.host)) }}
  {{- range until (int .Values.brokers) }}
    {{- $host := replace "{id}" (toString .) $.Values.external.host }}
    {{- if regexMatch "^[0-9.]+$" $host }}{{ $addresses = append $addresses $host }}{{ else }}{{ $names = append $names $host }}{{ end }}
  {{- end }}
{{- end -}}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "millrace.metadata" (list . $name) | nindent 2 }}
spec:
  secretName: {{ include "millrace.tlsSecret" . }}
  issuerRef: {{ toJson .Values.tls.certManager.issuerRef }}
  commonName: {{ $name }}
  privateKey: { algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always }
  usages: [digital signature, server auth]
  dnsNames: {{- concat $names .Values.tls.certManager.extraDnsNames | uniq | toYaml | nindent 4 }}
  {{- with $addresses }}
  ipAddresses: {{ uniq . | toJson }}
  {{- end }}
{{- end }}
