{{- define "squorum.resizeSpec" -}}
{{- $name := include "squorum.name" . -}}
{{- $hasFiles := or .Values.config .Values.declaredResources -}}
serviceAccountName: {{ $name }}-resize
# A Job that the next upgrade replaces must stop draining at once.
terminationGracePeriodSeconds: 1
{{- if $hasFiles }}
# No node could restart with an invalid file, so it must never reach them.
initContainers:
  # Unlike `config check`, this needs none of the secrets that the settings name.
  - name: check-config
    args: [config, show]
    env: {{- include "squorum.settings" . | nindent 6 }}
    volumeMounts:
      - {name: proposed, mountPath: /etc/squorum, readOnly: true}
  {{- if .Values.declaredResources }}
  - name: check-resources
    args: [config, check, /etc/squorum/resources-only.toml]
    env: []
    volumeMounts:
      - {name: proposed, mountPath: /etc/squorum, readOnly: true}
  {{- end }}
{{- end }}
containers:
  - name: resize
    args:
      - kubernetes
      - resize
      - --stateful-set={{ $name }}
      - --domain={{ include "squorum.peersDomain" . }}
      - --replicas={{ .Values.replicas }}
      - --timeout-seconds={{ int .Values.drainTimeoutSeconds }}
      {{- if include "squorum.rootSecret" . }}
      - --root-credentials-file=/etc/squorum/credentials
      {{- end }}
    env: {{- include "squorum.jobConnection" . | nindent 6 }}
    volumeMounts:
      - {name: files, mountPath: /etc/squorum, readOnly: true}
volumes: {{- include "squorum.jobFiles" (list . (include "squorum.rootSecret" .)) | nindent 2 }}
  {{- if $hasFiles }}
  - name: proposed
    configMap: {name: {{ $name }}-resize, optional: false}
  {{- end }}
{{- end }}

{{- $name := include "squorum.name" . }}
{{ include "squorum.hookAccess" (list . "resize") }}
{{- if or .Values.config .Values.declaredResources }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "squorum.hookMetadata" (list . "resize" 0) | nindent 2 }}
data:
  squorum.toml: {{ quote .Values.config }}
  resources-only.toml: resources = "/etc/squorum/resources.json"
  resources.json: | {{- toPrettyJson .Values.declaredResources | nindent 4 }}
{{- end }}
---
# Drains the members whose pods the upgrade or rollback will delete. If it fails, Helm deletes none.
# Its Secrets are optional, because the same upgrade or sync may be about to create them.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-resize
  {{- include "squorum.jobMetadata" (list . "resize" (include "squorum.hookAnnotations" (list . "resize" 2))) | nindent 2 }}
spec:
  backoffLimit: 0
  template: {{- include "squorum.jobPod" (list . "resize" (include "squorum.resizeSpec" .)) | nindent 4 }}
