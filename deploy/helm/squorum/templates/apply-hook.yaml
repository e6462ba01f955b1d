{{- if .Values.declaredResources }}
# A node creates missing resources only when it starts, and never changes one. This Job does the rest.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "squorum.name" . }}-apply
  {{- include "squorum.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  template:
    metadata:
      labels: {{- include "squorum.releaseSelector" . | nindent 8 }}
    spec:
      {{- include "squorum.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: apply
          {{- include "squorum.jobContainer" . | nindent 10 }}
          args:
            - apply
            - /etc/squorum/resources.json
            - --endpoint-url={{ include "squorum.endpoint" . }}
          volumeMounts:
            - {name: files, mountPath: /etc/squorum, readOnly: true}
      volumes: {{- include "squorum.jobFiles" (list . .Values.authentication.secretName) | nindent 8 }}
              - configMap:
                  name: {{ include "squorum.name" . }}
{{- end }}
