{{- define "squorum.secretsSpec" -}}
{{- $name := include "squorum.name" . -}}
serviceAccountName: {{ $name }}-secrets
containers:
  - name: secrets
    args:
      - kubernetes
      - create-secrets
      - --stateful-set={{ $name }}
      - --domain={{ include "squorum.peersDomain" . }}
      {{- if not (.Values.clusterSecret).secretName }}
      - --cluster-secret={{ include "squorum.clusterSecret" . }}
      {{- end }}
      {{- with include "squorum.generatedRootSecret" . }}
      - --root-secret={{ . }}
      {{- end }}
      {{- if .Values.authentication.allowUnauthenticated }}
      - --allow-unauthenticated
      {{- end }}
    env: {{- include "squorum.jobConnection" . | nindent 6 }}
    volumeMounts:
      - {name: files, mountPath: /etc/squorum, readOnly: true}
volumes: {{- include "squorum.jobFiles" (list . "") | nindent 2 }}
{{- end }}

{{- include "squorum.hookAccess" (list . "secrets") }}
---
# Creates the missing Secrets, which do not belong to the release and so outlive it. If the values do not
# suit the running cluster, it fails before any pod changes.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "squorum.name" . }}-secrets
  {{- include "squorum.jobMetadata" (list . "secrets" (include "squorum.hookAnnotations" (list . "secrets" 2))) | nindent 2 }}
spec:
  backoffLimit: 0
  template: {{- include "squorum.jobPod" (list . "secrets" (include "squorum.secretsSpec" .)) | nindent 4 }}
