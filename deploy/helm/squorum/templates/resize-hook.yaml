{{- define "squorum.resizeHook" -}}
name: {{ include "squorum.name" . }}-resize
{{ include "squorum.metadata" . }}
annotations:
  helm.sh/hook: pre-upgrade,pre-rollback
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
{{- $name := include "squorum.name" . -}}
{{- $hasFiles := or .Values.config .Values.declaredResources -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "squorum.resizeHook" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "squorum.resizeHook" . | nindent 2 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "squorum.resizeHook" . | nindent 2 }}
    helm.sh/hook-weight: "1"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-resize}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-resize, namespace: {{ quote .Release.Namespace }}}
{{- if $hasFiles }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "squorum.resizeHook" . | nindent 2 }}
data:
  squorum.toml: {{ quote .Values.config }}
  resources-only.toml: resources = "/etc/squorum/resources.json"
  resources.json: | {{- toPrettyJson .Values.declaredResources | nindent 4 }}
{{- end }}
---
# Drains the members whose pods the upgrade or rollback will delete. If it fails, Helm deletes none.
apiVersion: batch/v1
kind: Job
metadata: {{- include "squorum.resizeHook" . | nindent 2 }}
    helm.sh/hook-weight: "2"
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "squorum.releaseSelector" . | nindent 8 }}
    spec:
      {{- include "squorum.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-resize
      restartPolicy: Never
      # A Job that the next upgrade replaces must stop draining at once.
      terminationGracePeriodSeconds: 1
      {{- if $hasFiles }}
      # No node could restart with an invalid file, so it must never reach them.
      initContainers:
        # Unlike `config check`, this needs none of the secrets that the settings name.
        - name: check-config
          {{- include "squorum.container" . | nindent 10 }}
          resources: {{- toYaml .Values.jobResources | nindent 12 }}
          env: {{- include "squorum.settings" . | nindent 12 }}
          args: [config, show]
          volumeMounts:
            - {name: proposed, mountPath: /etc/squorum, readOnly: true}
        {{- if .Values.declaredResources }}
        - name: check-resources
          {{- include "squorum.jobContainer" . | nindent 10 }}
          args: [config, check, /etc/squorum/resources-only.toml]
          volumeMounts:
            - {name: proposed, mountPath: /etc/squorum, readOnly: true}
        {{- end }}
      {{- end }}
      containers:
        - name: resize
          {{- include "squorum.jobContainer" . | nindent 10 }}
          args:
            - kubernetes
            - resize
            - --stateful-set={{ $name }}
            - --domain={{ include "squorum.peersDomain" . }}
            - --replicas={{ .Values.replicas }}
            - --timeout-seconds={{ int .Values.drainTimeoutSeconds }}
            {{- if .Values.authentication.secretName }}
            - --root-credentials-file=/etc/squorum/credentials
            {{- end }}
          volumeMounts:
            - {name: files, mountPath: /etc/squorum, readOnly: true}
      volumes: {{- include "squorum.jobFiles" (list . .Values.authentication.secretName) | nindent 8 }}
        {{- if $hasFiles }}
        - name: proposed
          configMap: {name: {{ $name }}-resize}
        {{- end }}
