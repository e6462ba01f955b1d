{{/* The environment variables of a node, and the files that they name. */}}

{{- define "squorum.settings" -}}
- name: SQUORUM_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
{{- /* If one of these is an IPv6 address, `squorum kubernetes serve` replaces 0.0.0.0 with [::]. */}}
- name: POD_IPS
  valueFrom: {fieldRef: {fieldPath: status.podIPs}}
{{- if eq .Values.zones.source "node" }}
- name: NODE_NAME
  valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
{{- else if eq .Values.zones.source "pod" }}
- name: SQUORUM_ZONE
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ .Values.zones.label }}']"}}
{{- end }}
- {name: SQUORUM_CONFIG, value: /etc/squorum/squorum.toml}
- {name: SQUORUM_DATA_DIR, value: /var/lib/squorum/data}
- {name: SQUORUM_CLUSTER_LISTEN, value: "0.0.0.0:9326"}
- {name: SQUORUM_ADVERTISE, value: "$(SQUORUM_NAME).{{ include "squorum.peersDomain" . }}:9326"}
- {name: SQUORUM_SEEDS, value: {{ include "squorum.seeds" . | quote }}}
- {name: SQUORUM_REPLICATION_FACTOR, value: {{ quote .Values.replicationFactor }}}
{{- /* The value is missing if `helm upgrade --reuse-values` starts from an older chart. */}}
{{- with .Values.maxRoundTripMs }}
- {name: SQUORUM_MAX_ROUND_TRIP_MS, value: {{ quote . }}}
{{- end }}
{{- if .Values.declaredResources }}
- {name: SQUORUM_RESOURCES, value: /etc/squorum/resources.json}
{{- end }}
- {name: SQUORUM_CLUSTER_SECRET_FILE, value: /etc/squorum/cluster-secret}
{{- if .Values.authentication.allowUnauthenticated }}
- {name: SQUORUM_ALLOW_UNAUTHENTICATED, value: "true"}
{{- end }}
{{- if include "squorum.rootSecret" . }}
- {name: SQUORUM_ROOT_CREDENTIALS_FILE, value: /etc/squorum/credentials}
{{- end }}
{{- if .Values.authentication.serviceAccounts.enabled }}
- {name: SQUORUM_OIDC_KUBERNETES, value: /var/run/secrets/kubernetes.io/serviceaccount}
- {name: SQUORUM_OIDC_AUDIENCES, value: {{ join "," .Values.authentication.serviceAccounts.audiences | quote }}}
{{- end }}
{{- if .Values.masterKey.secretName }}
- {name: SQUORUM_MASTER_KEY_FILE, value: /etc/squorum/master-keys}
{{- end }}
{{- if include "squorum.tlsSecret" . }}
- {name: SQUORUM_TLS_CERTIFICATE, value: /etc/squorum/node.pem}
- {name: SQUORUM_TLS_KEY, value: /etc/squorum/node-key.pem}
- {name: SQUORUM_CLUSTER_TLS_DIRECTORY, value: /etc/squorum}
- {name: SQUORUM_REQUIRE_TLS, value: {{ quote .Values.tls.required }}}
- {name: SQUORUM_ADMIN, value: "https://localhost:9325"}
- {name: SQUORUM_CA, value: /etc/squorum/ca.pem}
{{- end }}
{{- with .Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "squorum.files" -}}
- configMap:
    name: {{ include "squorum.name" . }}
- secret:
    name: {{ include "squorum.clusterSecret" . | quote }}
    items: [{key: cluster-secret, path: cluster-secret}]
{{- with include "squorum.rootSecret" . }}
- secret:
    name: {{ quote . }}
    items: [{key: credentials, path: credentials}]
{{- end }}
{{- with .Values.masterKey.secretName }}
- secret:
    name: {{ quote . }}
    items: [{key: master-keys, path: master-keys}]
{{- end }}
{{- with include "squorum.tlsSecret" . }}
- secret:
    name: {{ quote . }}
    items:
      - {key: ca.crt, path: ca.pem}
      - {key: tls.crt, path: node.pem}
      - {key: tls.key, path: node-key.pem}
{{- end }}
{{- end }}
