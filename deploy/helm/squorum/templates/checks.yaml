{{- /* Rules that involve several values. values.schema.json checks each value on its own. */}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,43}$" (include "squorum.name" .)) }}
{{- fail (printf "the name %s must start with a letter and have at most 44 letters, digits and hyphens; choose another release name" (include "squorum.name" .)) }}
{{- end }}
{{- $root := include "squorum.rootSecret" . }}
{{- with .Values }}
{{- if regexMatch ":[^/]*$" .image.repository }}
{{- fail "image.repository must not include a tag; set image.tag instead" }}
{{- end }}
{{- if lt (int .replicas) (int .replicationFactor) }}
{{- fail "replicas must be at least replicationFactor" }}
{{- end }}
{{- if and .authentication.serviceAccounts.enabled (not $root) }}
{{- fail "authentication.serviceAccounts requires a root key; remove authentication.allowUnauthenticated, or set authentication.secretName" }}
{{- end }}
{{- if and .podMonitor.enabled $root (not .podMonitor.secretName) }}
{{- fail "/metrics requires credentials; set podMonitor.secretName to a Secret whose keys username and password hold an access key with the permission squorum:GetMetrics" }}
{{- end }}
{{- if and .backup.enabled (eq (empty .backup.claimName) (empty .backup.s3.url)) }}
{{- fail "set exactly one of backup.claimName and backup.s3.url" }}
{{- end }}
{{- if and (not .backup.enabled) (or .backup.claimName .backup.s3.url) }}
{{- fail "a backup target is set, but no backups would be taken; set backup.enabled=true, or remove backup.claimName and backup.s3.url" }}
{{- end }}
{{- $backupJob := (.jobs | default dict).backup | default dict }}
{{- if and $backupJob.serviceAccountName $backupJob.serviceAccountAnnotations }}
{{- fail "set either jobs.backup.serviceAccountName, for an existing service account, or jobs.backup.serviceAccountAnnotations, for one that the chart creates" }}
{{- end }}
{{- if and (gt (len (.service.ipFamilies | default list)) 1) (not (hasSuffix "DualStack" (.service.ipFamilyPolicy | default ""))) }}
{{- fail "two service.ipFamilies require the service.ipFamilyPolicy PreferDualStack or RequireDualStack" }}
{{- end }}
{{- if and .backup.secretName (not $root) }}
{{- fail "backup.secretName requires a root key; remove authentication.allowUnauthenticated, or set authentication.secretName" }}
{{- end }}
{{- if and .backup.secretName (eq .backup.secretName $root) }}
{{- fail (printf "backup.secretName is %s, which holds the root key; name a Secret with a key that has only the permission squorum:Backup, or leave it empty" .backup.secretName) }}
{{- end }}
{{- end }}
