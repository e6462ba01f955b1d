{{/*
The parts of the hooks that run before the nodes change. Each takes a list of the chart's context, the
hook's name, which is "secrets" or "resize", and for an object its position within the hook.

Argo CD runs these hooks in every sync, including the first. In the phase PreSync, nothing that the
application creates would exist yet. In wave -1, they still precede the StatefulSet, but a pull Secret or
a service account can be given the same wave. Within a wave, Argo CD creates the Jobs last.
*/}}

{{- define "squorum.hookAnnotations" -}}
{{- $isSecrets := eq (index . 1) "secrets" -}}
helm.sh/hook: {{ if $isSecrets }}pre-install,{{ end }}pre-upgrade,pre-rollback
helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- /* An upgrade that the secrets hook refuses must not have drained a member. */}}
helm.sh/hook-weight: {{ sub (index . 2) (ternary 3 0 $isSecrets) | quote }}
helm.sh/hook-output-log-policy: hook-failed
argocd.argoproj.io/hook: Sync
argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
argocd.argoproj.io/sync-wave: "-1"
{{- end }}

{{- define "squorum.hookMetadata" -}}
name: {{ include "squorum.name" (index . 0) }}-{{ index . 1 }}
{{ include "squorum.metadata" (index . 0) }}
annotations: {{- include "squorum.hookAnnotations" . | nindent 2 }}
{{- end }}

{{/* The service account of a hook's Job, and its permissions. */}}
{{- define "squorum.hookAccess" -}}
{{- $name := include "squorum.name" (index . 0) }}
{{- $hook := printf "%s-%s" $name (index . 1) }}
{{- $account := (include "squorum.jobOptions" . | fromYaml).serviceAccountName }}
{{- if not $account }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "squorum.hookMetadata" (append . 0) | nindent 2 }}
---
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "squorum.hookMetadata" (append . 0) | nindent 2 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get]}
  {{- if and (eq (index . 1) "secrets") (include "squorum.createsSecrets" (index . 0)) }}
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "squorum.hookMetadata" (append . 1) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $hook }}}
subjects:
  - kind: ServiceAccount
    name: {{ $account | default $hook | quote }}
    namespace: {{ quote (index . 0).Release.Namespace }}
{{- end }}

{{/* "true" if the values leave a Secret to the chart, or else nothing. This takes only the context. */}}
{{- define "squorum.createsSecrets" -}}
{{- if or (include "squorum.generatedRootSecret" .) (not (.Values.clusterSecret).secretName) }}true{{ end }}
{{- end }}
