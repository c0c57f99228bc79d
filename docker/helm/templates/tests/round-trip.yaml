apiVersion: v1
kind: Pod
metadata:
  {{- include "millrace.metadata" (list . (print (include "millrace.name" .) "-test") (dict "app.kubernetes.io/component" "test") .Values.jobs.podLabels) | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
    {{- with .Values.jobs.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  restartPolicy: Never
  {{- include "millrace.podSpec" . | nindent 2 }}
  containers:
    - name: test
      {{- include "millrace.jobContainer" . | nindent 6 }}
      command:
        - sh
        - -ec
        - |
          topic=helm-test-$POD_UID
          millrace topic create $topic --partitions {{ .Values.brokers }}
          trap 'millrace topic delete $topic --yes' EXIT
          seq 1000 | sed 's/.*/&:&/' | millrace produce $topic --key-separator :
          timeout 120 millrace consume $topic --max 1000 >/tmp/read
          [ "$(sort -n /tmp/read)" = "$(seq 1000)" ] || { echo 'other records came back than were written' >&2; exit 1; }
          echo 'read all 1000 records back'
      env:
        - { name: POD_UID, valueFrom: { fieldRef: { fieldPath: metadata.uid } } }
        {{- include "millrace.login" (list . (print (include "millrace.serviceHost" .) ":9092") "admin") | nindent 8 }}
      volumeMounts: {{- include "millrace.mounts" . | nindent 8 }}
  volumes: {{- include "millrace.volumes" (list . false) | nindent 4 }}
