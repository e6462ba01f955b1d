{{- define "squorum.backupContainer" -}}
{{ include "squorum.jobContainer" . }}
{{- with .Values.backup }}
{{- if .s3.url }}
  - {name: SQUORUM_S3_ENDPOINT, value: {{ quote .s3.endpoint }}}
  - {name: SQUORUM_S3_REGION, value: {{ quote .s3.region }}}
  {{- range list "SQUORUM_S3_ACCESS_KEY_ID" "SQUORUM_S3_SECRET_ACCESS_KEY" }}
  - name: {{ . }}
    valueFrom: {secretKeyRef: {name: {{ quote $.Values.backup.s3.secretName }}, key: {{ . }}}}
  {{- end }}
{{- end }}
volumeMounts:
  - {name: files, mountPath: /etc/squorum, readOnly: true}
  {{- if .claimName }}
  - {name: backups, mountPath: /backups}
  {{- end }}
{{- end }}
{{- end }}

{{- /* This takes the same argument as squorum.jobFiles. */}}
{{- define "squorum.backupPod" -}}
{{- $context := index . 0 -}}
metadata:
  labels: {{- include "squorum.releaseSelector" $context | nindent 4 }}
spec:
  {{- include "squorum.pod" $context | nindent 2 }}
  automountServiceAccountToken: false
  restartPolicy: Never
  volumes: {{- include "squorum.jobFiles" . | nindent 4 }}
    {{- with $context.Values.backup.claimName }}
    - name: backups
      persistentVolumeClaim: {claimName: {{ quote . }}}
    {{- end }}
{{- end }}

{{- if .Values.backup.enabled }}
{{- $target := .Values.backup.s3.url | default "/backups/squorum" | quote }}
{{- $rootSecret := .Values.authentication.secretName }}
{{- $backupSecret := .Values.backup.secretName | default $rootSecret }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "squorum.name" . }}-backup
  {{- include "squorum.metadata" . | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: {{ int .Values.backup.timeoutSeconds }}
      template: {{- include "squorum.backupPod" (list . $backupSecret) | nindent 8 }}
          # These run in order, so old backups are deleted only after the new one has been verified.
          initContainers:
            {{- range list "create" "verify" }}
            - name: {{ . }}
              {{- include "squorum.backupContainer" $ | nindent 14 }}
              args: [backup, {{ . }}, {{ $target }}]
            {{- end }}
          containers:
            - name: prune
              {{- include "squorum.backupContainer" . | nindent 14 }}
              args: [backup, prune, {{ $target }}, --keep={{ int .Values.backup.keep }}, --keep-days={{ int .Values.backup.keepDays }}]
---
# This is never scheduled. It is a template for `kubectl create job --from`.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "squorum.name" . }}-restore
  {{- include "squorum.metadata" . | nindent 2 }}
spec:
  suspend: true
  schedule: "@yearly"
  jobTemplate:
    spec:
      backoffLimit: 0
      {{- /* The backup user may not restore, and does not exist in an empty cluster. */}}
      template: {{- include "squorum.backupPod" (list . $rootSecret) | nindent 8 }}
          containers:
            - name: restore
              {{- include "squorum.backupContainer" . | nindent 14 }}
              args:
                - backup
                - restore
                - {{ $target }}
                # No pod is ready during a restore, so the admin Service has no endpoints.
                - --admin={{ include "squorum.scheme" . }}://{{ include "squorum.name" . }}-0.{{ include "squorum.peersDomain" . }}:9325
{{- end }}
