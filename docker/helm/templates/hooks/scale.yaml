{{- /*
Drains brokers before they go, and spreads the replicas afterwards.

The Job decides when it runs, because a rollback renders nothing anew and `helm template` can look nothing up. It needs
the cluster only if the size changes, so that a broken cluster can be repaired. One Job serves both steps: Helm then
replaces a run that has outlived its timeout, and two runs never move replicas against each other.
*/}}
{{- $applied := include "millrace.appliedName" . }}
{{- $settled := print (include "millrace.name" .) "-settled" }}
{{- $after := "post-install,post-upgrade,post-rollback" }}
{{- include "millrace.job" (dict "root" . "name" "scale" "hooks" (print "pre-upgrade,pre-rollback," $after) "weight" 2 "retries" 2) }}
      containers:
        - name: scale
          {{- include "millrace.jobContainer" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              {{- with lookup "v1" "ConfigMap" .Release.Namespace $applied }}
              # An install that has timed out has recorded no size.
              SETTLED_BROKERS=${SETTLED_BROKERS:-{{ int .data.brokers }}}
              {{- end }}
              if [ "${APPLIED_FIXED:-$FIXED}" != "$FIXED" ]; then
                echo "These values can't change in a cluster. Keep $APPLIED_FIXED, or install a second release." >&2
                exit 2
              elif [ "$APPLIED_REVISION" != "$REVISION" ]; then
                # Before the change.
                {{- if not .Values.insecure }}
                # Only a refused login counts here, because a cluster that is down must stay open to repair.
                if [ -n "$APPLIED_REVISION" ] && millrace feature describe --timeout 5000 2>&1 | grep 'invalid credentials' >&2; then
                  echo 'The running pods refuse the node-password of the Secret {{ .Values.auth.existingSecret }}, and an upgrade cannot change it.' >&2
                  echo 'Put the old one back. Or put the new one into the Secret that the pods use, delete all pods at once, and upgrade again.' >&2
                  exit 2
                fi
                {{- end }}
                # The name finds pods that `kubectl scale` has added.
                if [ "${APPLIED_BROKERS:-0}" -gt "$BROKERS" ] || getent hosts "$FIRST_SURPLUS_POD"; then
                  exec millrace cluster resize prepare "$@"
                fi
              elif [ "$SETTLED_BROKERS" = "$BROKERS" ]; then
                # An attempt to grow or shrink may have been given up. This moves nothing, and must not fail a repair.
                millrace cluster resize forget "$@" --timeout 10000 --wait-timeout 30s ||
                  echo 'warning: removed brokers may still be registered, or kept ones cordoned; the next upgrade tries again' >&2
              elif [ -n "$SETTLED_BROKERS" ]; then
                exec millrace cluster resize finish "$@"
              fi
            - sh
          args:
            - --brokers={{ until (int .Values.brokers) | join "," }}
            {{- with .Values.jobs.throttle }}
            - --throttle={{ include "millrace.text" . }}
            {{- end }}
          env:
            - { name: BROKERS, value: {{ quote .Values.brokers }} }
            - { name: FIXED, value: {{ include "millrace.fixedValues" . | quote }} }
            - { name: REVISION, value: {{ include "millrace.revision" . | quote }} }
            - { name: FIRST_SURPLUS_POD, value: {{ include "millrace.podHost" (list . .Values.brokers) }}. }
            {{- range list "brokers" "fixed" "revision" }}
            {{- include "millrace.recorded" (list (print "APPLIED_" (upper .)) $applied .) | nindent 12 }}
            {{- end }}
            {{- include "millrace.recorded" (list "SETTLED_BROKERS" $settled "brokers") | nindent 12 }}
            {{- include "millrace.nodeLogin" . | nindent 12 }}
          volumeMounts: {{- include "millrace.mounts" . | nindent 12 }}
      volumes: {{- include "millrace.volumes" (list . true) | nindent 8 }}
---
{{- /* The size that the replicas are spread for. It is written after the Job has succeeded, so unfinished work is resumed. */}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "millrace.metadata" (list . $settled) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $after }}
    helm.sh/hook-weight: "3"
    helm.sh/hook-delete-policy: before-hook-creation
data:
  brokers: {{ quote .Values.brokers }}
