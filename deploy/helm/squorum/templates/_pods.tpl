{{/* The parts of a pod that the nodes and the Jobs share. */}}

{{- define "squorum.pod" -}}
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $key, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "squorum.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}

{{/* A Job's container. It ends in `env`, so that further variables can follow. */}}
{{- define "squorum.jobContainer" -}}
{{ include "squorum.container" . }}
resources: {{- toYaml .Values.jobResources | nindent 2 }}
env:
  - name: SQUORUM_ADMIN
    value: {{ include "squorum.scheme" . }}://{{ include "squorum.name" . }}-admin.{{ .Release.Namespace }}.svc:9325
  {{- if include "squorum.tlsSecret" . }}
  - {name: SQUORUM_CA, value: /etc/squorum/ca.pem}
  {{- end }}
  {{- if .Values.authentication.secretName }}
  - {name: AWS_SHARED_CREDENTIALS_FILE, value: /etc/squorum/credentials}
  {{- end }}
{{- end }}

{{/*
A Job's files, which include neither the TLS key nor the master key. Further sources can follow.
The argument is a list of the chart's context and the name of the Secret with the Job's access key.
*/}}
{{- define "squorum.jobFiles" -}}
{{- $context := index . 0 -}}
{{- $accessKeySecret := index . 1 -}}
- name: files
  projected:
    defaultMode: 0440
    sources:
      {{- with $accessKeySecret }}
      - secret:
          name: {{ quote . }}
          items: [{key: credentials, path: credentials}]
      {{- end }}
      {{- with include "squorum.tlsSecret" $context }}
      - secret:
          name: {{ quote . }}
          items: [{key: ca.crt, path: ca.pem}]
          {{- /* The hook of the upgrade that requests the certificate runs before it is issued. */}}
          optional: {{ not (empty $context.Values.tls.issuerRef) }}
      {{- end }}
{{- end }}
