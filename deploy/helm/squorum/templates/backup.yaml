{{- define "squorum.backupTarget" -}}
{{ .Values.backup.s3.url | default "/backups/squorum" | quote }}
{{- end }}

{{- define "squorum.backupContainer" -}}
{{- $s3 := .Values.backup.s3 -}}
env: {{- include "squorum.jobConnection" . | nindent 2 }}
  {{- /* This keeps the cluster's key apart from the pod's AWS identity. An empty file means no key. */}}
  - name: SQUORUM_CREDENTIALS_FILE
    value: {{ empty (include "squorum.rootSecret" .) | ternary "/dev/null" "/etc/squorum/credentials" }}
  {{- /* Version 0.3 reads only this variable. It would hide the pod's identity from the S3 client. */}}
  {{- if and (include "squorum.rootSecret" .) (or $s3.secretName (not $s3.url)) }}
  - {name: AWS_SHARED_CREDENTIALS_FILE, value: /etc/squorum/credentials}
  {{- end }}
  {{- if $s3.url }}
  {{- range $name, $value := dict "ENDPOINT" $s3.endpoint "REGION" $s3.region "ADDRESSING_STYLE" $s3.addressingStyle "ENCRYPTION" $s3.encryption "KMS_KEY" $s3.kmsKey }}
  {{- if $value }}
  - {name: SQUORUM_S3_{{ $name }}, value: {{ quote $value }}}
  {{- end }}
  {{- end }}
  {{- if $s3.secretName }}
  {{- range list "SQUORUM_S3_ACCESS_KEY_ID" "SQUORUM_S3_SECRET_ACCESS_KEY" }}
  - name: {{ . }}
    valueFrom: {secretKeyRef: {name: {{ quote $s3.secretName }}, key: {{ . }}}}
  {{- end }}
  {{- end }}
  {{- end }}
volumeMounts:
  - {name: files, mountPath: /etc/squorum, readOnly: true}
  {{- if .Values.backup.claimName }}
  - {name: backups, mountPath: /backups}
  {{- end }}
{{- end }}

{{- /* This takes the same argument as squorum.jobFiles. */}}
{{- define "squorum.backupVolumes" -}}
volumes: {{- include "squorum.jobFiles" . | nindent 2 }}
  {{- with (index . 0).Values.backup.claimName }}
  - name: backups
    persistentVolumeClaim: {claimName: {{ quote . }}}
  {{- end }}
{{- end }}

{{- define "squorum.backupSpec" -}}
{{- $target := include "squorum.backupTarget" . -}}
{{- /* These run in order, so old backups are deleted only after the new one has been verified. */ -}}
initContainers:
  {{- range list "create" "verify" }}
  - name: {{ . }}
    args: [backup, {{ . }}, {{ $target }}{{ if eq . "create" }}{{ if $.Values.backup.newTarget }}, --new-target{{ else if $.Values.backup.existing }}, --existing{{ end }}{{ end }}]
    {{- include "squorum.backupContainer" $ | nindent 4 }}
  {{- end }}
containers:
  - name: prune
    args: [backup, prune, {{ $target }}, --keep={{ int .Values.backup.keep }}, --keep-days={{ int .Values.backup.keepDays }}]
    {{- include "squorum.backupContainer" . | nindent 4 }}
{{ include "squorum.backupVolumes" (list . (.Values.backup.secretName | default (include "squorum.rootSecret" .))) }}
{{- end }}

{{- define "squorum.restoreSpec" -}}
containers:
  - name: restore
    args:
      - backup
      - restore
      - {{ include "squorum.backupTarget" . }}
      - --yes
      {{- with .Values.backup.restoreCluster }}
      - --cluster={{ . }}
      {{- end }}
      # No pod is ready during a restore, so the admin Service has no endpoints.
      - --admin={{ include "squorum.scheme" . }}://{{ include "squorum.name" . }}-0.{{ include "squorum.peersDomain" . }}:9325
    {{- include "squorum.backupContainer" . | nindent 4 }}
{{- /* The backup user may not restore, and does not exist in an empty cluster. */}}
{{ include "squorum.backupVolumes" (list . (include "squorum.rootSecret" .)) }}
{{- end }}

{{- if .Values.backup.enabled }}
{{- $metadata := include "squorum.jobMetadata" (list . "backup" "") }}
{{- $jobMetadata := omit (fromYaml $metadata) "namespace" | toYaml }}
{{- with (include "squorum.jobOptions" (list . "backup") | fromYaml).serviceAccountAnnotations }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "squorum.name" $ }}-backup
  {{- include "squorum.metadata" $ | nindent 2 }}
  annotations: {{- toYaml . | nindent 4 }}
---
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "squorum.name" . }}-backup
  {{- $metadata | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata: {{- $jobMetadata | nindent 6 }}
    spec:
      backoffLimit: 2
      {{- with int .Values.backup.timeoutSeconds }}
      activeDeadlineSeconds: {{ . }}
      {{- end }}
      template: {{- include "squorum.jobPod" (list . "backup" (include "squorum.backupSpec" .)) | nindent 8 }}
---
# This is never scheduled. It is a template for `kubectl create job --from`.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "squorum.name" . }}-restore
  {{- $metadata | nindent 2 }}
spec:
  suspend: true
  schedule: "@yearly"
  jobTemplate:
    metadata: {{- $jobMetadata | nindent 6 }}
    spec:
      backoffLimit: 0
      template: {{- include "squorum.jobPod" (list . "backup" (include "squorum.restoreSpec" .)) | nindent 8 }}
{{- end }}
