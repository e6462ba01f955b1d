{{- /* Rules that involve several values. values.schema.json checks each value on its own. */}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,43}$" (include "squorum.name" .)) }}
{{- fail (printf "the name %s must start with a letter and have at most 44 letters, digits and hyphens; choose another release name" (include "squorum.name" .)) }}
{{- end }}
{{- with .Values }}
{{- if regexMatch ":[^/]*$" .image.repository }}
{{- fail "image.repository must not include a tag; set image.tag instead" }}
{{- end }}
{{- if lt (int .replicas) (int .replicationFactor) }}
{{- fail "replicas must be at least replicationFactor" }}
{{- end }}
{{- if and .authentication.serviceAccounts.enabled (not .authentication.secretName) }}
{{- fail "authentication.serviceAccounts requires authentication.secretName" }}
{{- end }}
{{- if and .podMonitor.enabled .authentication.secretName (not .podMonitor.secretName) }}
{{- fail "podMonitor.secretName is required when authentication is enabled" }}
{{- end }}
{{- if and .backup.enabled (eq (empty .backup.claimName) (empty .backup.s3.url)) }}
{{- fail "set exactly one of backup.claimName and backup.s3.url" }}
{{- end }}
{{- if and .backup.enabled .backup.s3.url (not .backup.s3.secretName) }}
{{- fail "backup.s3.url requires backup.s3.secretName" }}
{{- end }}
{{- if and .backup.secretName (not .authentication.secretName) }}
{{- fail "backup.secretName requires authentication.secretName" }}
{{- end }}
{{- if and .backup.secretName (eq .backup.secretName .authentication.secretName) }}
{{- fail (printf "backup.secretName is %s, which holds the root key; name a Secret with a key that has only the permission squorum:Backup, or leave it empty" .backup.secretName) }}
{{- end }}
{{- end }}
