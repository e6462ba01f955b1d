{{- define "squorum.applyAnnotations" -}}
helm.sh/hook: post-upgrade,post-rollback
helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
argocd.argoproj.io/hook: PostSync
argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
{{- end }}

{{- define "squorum.applySpec" -}}
containers:
  - name: apply
    args:
      - apply
      - /etc/squorum/resources.json
      - --endpoint-url={{ include "squorum.endpoint" . }}
    env: {{- include "squorum.jobConnection" . | nindent 6 }}
      {{- if include "squorum.rootSecret" . }}
      - {name: AWS_SHARED_CREDENTIALS_FILE, value: /etc/squorum/credentials}
      {{- end }}
    volumeMounts:
      - {name: files, mountPath: /etc/squorum, readOnly: true}
volumes: {{- include "squorum.jobFiles" (list . (include "squorum.rootSecret" .)) | nindent 2 }}
        - configMap:
            name: {{ include "squorum.name" . }}
{{- end }}

{{- if .Values.declaredResources }}
# A node creates missing resources only when it starts, and never changes one. This Job does the rest.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "squorum.name" . }}-apply
  {{- include "squorum.jobMetadata" (list . "apply" (include "squorum.applyAnnotations" .)) | nindent 2 }}
spec:
  backoffLimit: 3
  template: {{- include "squorum.jobPod" (list . "apply" (include "squorum.applySpec" .)) | nindent 4 }}
{{- end }}
