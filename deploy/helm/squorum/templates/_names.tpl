{{/* The alert rules rely on "squorum" in the name. */}}
{{- define "squorum.name" -}}
{{ .Release.Name }}{{ if not (contains "squorum" .Release.Name) }}-squorum{{ end }}
{{- end }}

{{- define "squorum.namespaceDomain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "squorum.peersDomain" -}}
{{ include "squorum.name" . }}-peers.{{ include "squorum.namespaceDomain" . }}
{{- end }}

{{/* The seeds do not depend on `replicas`, so that scaling restarts no pod. */}}
{{- define "squorum.seeds" -}}
{{- range $ordinal := until (int .Values.replicationFactor) -}}
{{ if $ordinal }},{{ end }}{{ include "squorum.name" $ }}-{{ $ordinal }}.{{ include "squorum.peersDomain" $ }}:9326
{{- end }}
{{- end }}

{{/* The name of the TLS Secret, or nothing if TLS is off. */}}
{{- define "squorum.tlsSecret" -}}
{{- if or .Values.tls.secretName .Values.tls.issuerRef -}}
{{ .Values.tls.secretName | default (printf "%s-tls" (include "squorum.name" .)) }}
{{- end }}
{{- end }}

{{/* The name of the root key's Secret if the chart creates it, or else nothing. */}}
{{- define "squorum.generatedRootSecret" -}}
{{- if not (or .Values.authentication.secretName .Values.authentication.allowUnauthenticated) -}}
{{ include "squorum.name" . }}-root
{{- end }}
{{- end }}

{{/* The name of the root key's Secret, or nothing if there is no root key. */}}
{{- define "squorum.rootSecret" -}}
{{ .Values.authentication.secretName | default (include "squorum.generatedRootSecret" .) }}
{{- end }}

{{/* `clusterSecret` is missing if `helm upgrade --reuse-values` starts from an older chart. */}}
{{- define "squorum.clusterSecret" -}}
{{ (.Values.clusterSecret).secretName | default (printf "%s-cluster-secret" (include "squorum.name" .)) }}
{{- end }}

{{- define "squorum.scheme" -}}
http{{ if include "squorum.tlsSecret" . }}s{{ end }}
{{- end }}

{{- define "squorum.endpoint" -}}
{{ include "squorum.scheme" . }}://{{ include "squorum.name" . }}.{{ .Release.Namespace }}.svc:{{ .Values.service.port }}
{{- end }}

{{- define "squorum.releaseSelector" -}}
app.kubernetes.io/name: squorum
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "squorum.nodeSelector" -}}
{{ include "squorum.releaseSelector" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* The namespace and the labels of an object. Further labels can follow. */}}
{{- define "squorum.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "squorum.releaseSelector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
  helm.sh/chart: squorum-{{ .Chart.Version | replace "+" "_" }}
{{- end }}
