{{/*
The parts that all Jobs share. Most take a list of the chart's context and the Job's section of `jobs`,
which is "secrets", "resize", "apply" or "backup".
*/}}

{{/* The values in `jobs`, combined with those in the Job's section. */}}
{{- define "squorum.jobOptions" -}}
{{- /* The values are missing if `helm upgrade --reuse-values` starts from an older chart. */}}
{{- $shared := deepCopy ((index . 0).Values.jobs | default dict) }}
{{- $options := get $shared (index . 1) | default dict }}
{{- range list "labels" "annotations" "podLabels" "podAnnotations" }}
{{- $_ := set $options . (mergeOverwrite (get $shared . | default dict) (get $options . | default dict)) }}
{{- end }}
{{- range list "extraEnv" "extraVolumes" "extraVolumeMounts" }}
{{- $_ := set $options . (concat (get $shared . | default list) (get $options . | default list) | default list) }}
{{- end }}
{{- $created := $options.serviceAccountAnnotations | empty | ternary "" (printf "%s-%s" (include "squorum.name" (index . 0)) (index . 1)) }}
{{- set $options "serviceAccountName" (coalesce $options.serviceAccountName $created $shared.serviceAccountName) | toYaml }}
{{- end }}

{{/* The namespace, labels and annotations of a Job. A third argument holds the chart's annotations. */}}
{{- define "squorum.jobMetadata" -}}
{{- $options := include "squorum.jobOptions" . | fromYaml }}
{{- $metadata := include "squorum.metadata" (index . 0) | fromYaml }}
{{- $_ := set $metadata "labels" (merge $metadata.labels $options.labels) }}
{{- with merge (index . 2 | fromYaml) $options.annotations }}
{{- $_ := set $metadata "annotations" . }}
{{- end }}
{{- toYaml $metadata }}
{{- end }}

{{/*
A Job's pod template. A third argument holds, as YAML, the parts of the pod's spec that are specific to
the Job. Its containers have only `name`, `args`, `env` and `volumeMounts`.
*/}}
{{- define "squorum.jobPod" -}}
{{- $context := index . 0 }}
{{- $options := include "squorum.jobOptions" . | fromYaml }}
{{- $spec := index . 2 | fromYaml }}
{{- with $spec.Error }}{{ fail . }}{{ end }}
{{- $containers := concat ($spec.initContainers | default list) $spec.containers }}
{{- $_ := set $spec "volumes" (concat $spec.volumes $options.extraVolumes) }}
{{- $volumes := dict }}
{{- range $spec.volumes }}
  {{- if hasKey $volumes .name }}{{ fail (printf "a Job has two volumes named %s; rename the one in extraVolumes" .name) }}{{ end }}
  {{- $_ := set $volumes .name true }}
{{- end }}
{{- range $options.extraVolumeMounts }}
  {{- if not (hasKey $volumes .name) }}{{ fail (printf "a Job mounts the volume %s, which is not in its extraVolumes" .name) }}{{ end }}
  {{- if hasPrefix "/etc/squorum/" (printf "%s/" .mountPath) }}{{ fail (printf "a Job cannot mount %s, because /etc/squorum is read-only" .mountPath) }}{{ end }}
{{- end }}
{{- with $options.serviceAccountName }}
{{- $_ := set $spec "serviceAccountName" . }}
{{- end }}
{{- range $container := $containers }}
  {{- /* Server-side apply rejects a repeated variable, so only its last definition is kept. */}}
  {{- $env := list }}
  {{- $seen := dict }}
  {{- range concat .env (deepCopy $options.extraEnv) | reverse }}
    {{- if not (hasKey $seen .name) }}{{ $env = prepend $env . }}{{ end }}
    {{- $_ := set $seen .name true }}
  {{- end }}
  {{- $_ := set . "env" $env }}
  {{- $_ := set . "volumeMounts" (concat .volumeMounts $options.extraVolumeMounts) }}
  {{- $_ := set . "resources" $context.Values.jobResources }}
  {{- $_ := merge . (include "squorum.container" $context | fromYaml) }}
{{- end }}
{{- $isEarlyHook := has (index . 1) (list "secrets" "resize") }}
{{- if $isEarlyHook }}
{{- include "squorum.makeSourcesOptional" (list $spec.volumes $containers) }}
{{- end }}
{{- /* The Services and the disruption budget select the nodes by their component label. */ -}}
metadata:
  labels: {{- merge (include "squorum.releaseSelector" $context | fromYaml) (omit $options.podLabels "app.kubernetes.io/component") | toYaml | nindent 4 }}
  {{- with $options.podAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "squorum.pod" $context | nindent 2 }}
  automountServiceAccountToken: {{ $isEarlyHook }}
  restartPolicy: Never
  {{- toYaml $spec | nindent 2 }}
{{- end }}

{{/*
Lets a pod start before its Secrets and ConfigMaps exist, except for those that set `optional` themselves.
This changes its argument, which is a list of the volumes and the containers.
*/}}
{{- define "squorum.makeSourcesOptional" -}}
{{- $holders := index . 0 }}
{{- range index . 0 }}
{{- $holders = concat $holders (dig "projected" "sources" nil . | default list) }}
{{- end }}
{{- range index . 1 }}
{{- range .env }}
{{- $holders = append $holders (.valueFrom | default dict) }}
{{- end }}
{{- end }}
{{- range $holders }}
{{- range pick . "secret" "configMap" "secretKeyRef" "configMapKeyRef" }}
{{- if not (hasKey . "optional") }}{{ $_ := set . "optional" true }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The variables with which a Job reaches the admin API. This takes only the chart's context. */}}
{{- define "squorum.jobConnection" -}}
- name: SQUORUM_ADMIN
  value: {{ include "squorum.scheme" . }}://{{ include "squorum.name" . }}-admin.{{ .Release.Namespace }}.svc:9325
{{- if include "squorum.tlsSecret" . }}
- {name: SQUORUM_CA, value: /etc/squorum/ca.pem}
{{- end }}
{{- end }}

{{/*
A Job's files, which include neither the TLS key, the cluster secret nor the master key. Further
sources can follow. The argument is a list of the chart's context and the name of the Secret with the
Job's access key.
*/}}
{{- define "squorum.jobFiles" -}}
- name: files
  projected:
    defaultMode: 0440
    sources:
      {{- with index . 1 }}
      - secret:
          name: {{ quote . }}
          items: [{key: credentials, path: credentials}]
      {{- end }}
      {{- with include "squorum.tlsSecret" (index . 0) }}
      - secret:
          name: {{ quote . }}
          items: [{key: ca.crt, path: ca.pem}]
      {{- end }}
{{- end }}
