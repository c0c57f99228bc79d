{{- /* Lets the new image judge the configuration and the Secrets. A parent chart or cert-manager makes its Secrets too late for that. */}}
{{- if and .Values.jobs.checkConfig .Chart.IsRoot (not .Values.tls.certManager.issuerRef) }}
{{- include "millrace.job" (dict "root" . "name" "check" "hooks" "pre-install,pre-upgrade" "weight" 0 "retries" 0 "seconds" 900) }}
      containers:
        - name: check
          {{- $lastId := printf `value: "%d"` (sub .Values.brokers 1) }}
          {{- include "millrace.nodeProcess" (list . "config check" $lastId) | nindent 10 }}
          resources: {{- toYaml .Values.jobs.resources | nindent 12 }}
      volumes:
        - { name: data, emptyDir: {} }
        {{- include "millrace.volumes" (list . false) | nindent 8 }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
