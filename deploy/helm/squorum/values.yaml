# docs/deploy/kubernetes.md explains how to install and operate this chart. If the name of a release
# does not contain "squorum", the chart appends it, so the first pod of the release mq is mq-squorum-0.

# Number of nodes, from 3 to 50. Change it with `helm upgrade`, which drains departing nodes first.
replicas: 3
# Number of copies of each shard, 3 or 5. This applies only when the cluster is created.
replicationFactor: 3
# Longest round trip between the nodes, from 100 to 500 ms. Raise it if they are in different regions.
# Failover takes proportionally longer. This applies only when the cluster is created.
maxRoundTripMs: 100

# The defaults work if the machines already have the image, for example after
# `kind load docker-image squorum`.
image:
  repository: squorum
  tag: latest
  pullPolicy: IfNotPresent
  # Names of Secrets for a private registry.
  pullSecrets: []

# The volume claim of each node. Kubernetes does not allow these values to change later.
# If the storage class supports expansion, edit the size of each claim instead.
storage:
  size: 20Gi
  # An empty name selects the default storage class.
  className: ""

# With the default settings, a node's memory budget is about 1 GiB. Connections, functions and HTTP
# subscriptions need more. See docs/deploy/sizing.md.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 2Gi}

zones:
  # Pods are spread over the values of this node label, and each passes its value to --zone.
  # If your machines have no zones, use kubernetes.io/hostname.
  label: topology.kubernetes.io/zone
  # "node" reads the label from the API server, which needs a ClusterRole. "pod" reads it from the
  # pod, to which Kubernetes 1.35 and later copy the standard zone label. "none" sets no zone.
  # Use one of those two if you may not create a ClusterRole, like a project administrator on
  # OpenShift.
  source: node
  # Leave a pod pending if scheduling it would make the zones uneven.
  # This is off by default, so that the chart also runs on one machine.
  required: false

# The Service for SQS and SNS clients. The Service NAME-admin serves the admin port, and NAME-peers gives
# each pod a DNS name, whether or not it is ready.
service:
  type: ClusterIP
  port: 9324
  annotations: {}
  # These two values apply to all three Services. By default, they have the cluster's primary family.
  # The nodes listen on IPv6 whenever their pods have an IPv6 address. This applies to all three ports,
  # and to every 0.0.0.0 address in SQUORUM_LISTEN unless that variable also has an IPv6 address.
  ipFamilyPolicy: ""
  # The families in order, such as [IPv6, IPv4]. The first family of an existing Service cannot change.
  ipFamilies: []
clusterDomain: cluster.local

# Allows only one node to be evicted at a time.
disruptionBudget:
  enabled: true
# A pod whose shards need it for their majority delays its shutdown for all but 30 s of this time.
terminationGracePeriodSeconds: 120
# Maximum time for draining the departing nodes when `replicas` is lowered.
# To follow the progress, run `kubectl logs --follow job/NAME-resize`.
drainTimeoutSeconds: 3600

# The Job NAME-secrets creates the Secrets of the next two sections, unless you name your own. It never
# changes an existing Secret, and uninstalling the chart keeps them.
authentication:
  # A Secret whose key `credentials` holds a root access key as the profile [default]. The default is
  # NAME-root. New pods and the Jobs sign their requests with this key, so update the Secret when you
  # rotate it. `kubectl exec NAME-0 -- squorum status` needs no key, because it uses the node's owner token.
  secretName: ""
  # Lets the nodes serve a cluster that does not require authentication, and omits the default root key.
  # This does not disable authentication in a cluster that has it.
  allowUnauthenticated: false
  # Lets pods exchange their service account tokens for sessions.
  serviceAccounts:
    enabled: false
    audiences: [squorum]

clusterSecret:
  # A Secret whose key `cluster-secret` holds a file from `squorum cluster-secret`, which encrypts and
  # authenticates the traffic between nodes. The default is NAME-cluster-secret. The nodes reload it when
  # it changes.
  secretName: ""

# TLS for clients and between nodes. Either of the first two values turns it on.
tls:
  # A Secret with the keys tls.crt, tls.key and ca.crt. The nodes reload it when it changes.
  secretName: ""
  # A cert-manager issuer, such as {name: squorum-ca}, from which the chart requests that Secret.
  issuerRef: {}
  # Additional names for the requested certificate.
  dnsNames: []
  # Reject clients that do not use TLS. This does not affect TLS between nodes.
  required: true

masterKey:
  # A Secret whose key `master-keys` holds the keys for encryption at rest. The nodes reload it when it
  # changes.
  secretName: ""

# Queues, topics, roles and other resources, with the keys of docs/reference/resources-file.md. They exist
# before the first pod is ready. After each upgrade, the Job NAME-apply runs `squorum apply`, which never
# deletes a resource or shortens the retention period of a queue that has messages.
declaredResources: {}

# Further settings, as the text of a TOML configuration file. The chart's own settings override it.
# A change restarts the pods one at a time. An upgrade rejects invalid settings, but does not read the
# files that they name. Correct a wrong path at once, because no pod can restart until you do.
config: ""

backup:
  enabled: false
  schedule: "0 * * * *"
  # A backup is kept if either rule selects it.
  keep: 24
  keepDays: 7
  # The time after which a backup Job is stopped, or 0 for no limit.
  timeoutSeconds: 0
  # Once the cluster has a backup, a Job fails if the target contains none. To change the target, set
  # this until the first backup has been written there.
  newTarget: false
  # Makes a Job fail on a target without backups even if the cluster has never been backed up.
  existing: false
  # If several clusters have backups in the target, the ID of the one to restore, in quotes.
  restoreCluster: ""
  # A Secret whose key `credentials` holds, as the profile [default], an access key that has the
  # permission squorum:Backup and, without a master key, squorum:BackupSecrets.
  # If this is empty, backups use the root key. A restore
  # always uses the root key. In a new cluster, backups fail until a restore brings back the key's user,
  # or you create the user and the Secret again.
  # If this is set, the backup pods do not get the root key.
  secretName: ""
  # The target is either an existing PersistentVolumeClaim or S3. Setting one requires `enabled`.
  claimName: ""
  s3:
    # s3://BUCKET/PREFIX
    url: ""
    # The URL of a service other than Amazon S3.
    endpoint: ""
    region: ""
    # "path" puts the bucket in the URL's path, and "virtual" puts it in the host name. The default
    # is "path".
    addressingStyle: ""
    # The server-side encryption that each upload requests: "AES256", "aws:kms" or "aws:kms:dsse".
    # Set this if the bucket's policy requires the header.
    encryption: ""
    # The ID or ARN of the KMS key for server-side encryption.
    kmsKey: ""
    # A Secret with the keys SQUORUM_S3_ACCESS_KEY_ID and SQUORUM_S3_SECRET_ACCESS_KEY. If this is
    # empty, the standard AWS credential chain is used, which includes the pod's IAM role.
    secretName: ""

# The next two sections need the Prometheus Operator, which selects the objects by their labels.
podMonitor:
  enabled: false
  labels: {}
  interval: 15s
  # A Secret whose keys `username` and `password` hold an access key that has the permission
  # squorum:GetMetrics. It is required unless the release has no root key.
  secretName: ""
# The alerts assume that Prometheus scrapes only one Squorum cluster.
alertRules:
  enabled: false
  labels: {}

# Restricts incoming connections. Both lists have the format of a NetworkPolicy's `from`, and an empty
# list admits only the chart's own pods. The peer port admits only pods in the release's namespace that
# have the nodes' labels. The policy has no effect unless your network plugin enforces NetworkPolicies.
networkPolicy:
  enabled: false
  # The SQS port. The default admits every pod in the namespace.
  clients:
    - podSelector: {}
  # The admin port, which Prometheus also uses.
  administrators: []

# These values apply to the nodes and to the Jobs. Their root file systems are always read-only.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
# Omits runAsUser, runAsGroup and fsGroup, so that OpenShift can assign them. The image runs with any
# user ID, because it writes only to its volumes. The security context constraint restricted-v2
# takes the IDs from the project's range, and rejects the default of 10001.
openshift: false
nodeSelector: {}
tolerations: []
priorityClassName: ""

# These values apply only to the nodes. Setting `affinity` replaces the preference for one pod on
# each machine.
affinity: {}
podLabels: {}
podAnnotations: {}
serviceAccountAnnotations: {}
# A node does not start if the name of a SQUORUM_ variable is misspelled.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# These values apply to all Jobs. They cannot override the chart's own labels and annotations.
jobs:
  # For the Job and CronJob objects.
  labels: {}
  annotations: {}
  podLabels: {}
  podAnnotations: {}
  # An existing service account. While the secrets and resize Jobs run, the chart lets it read the
  # StatefulSet and create Secrets. Only those Jobs mount its API token.
  serviceAccountName: ""
  # Every container gets the variables and the mounts. A variable replaces the chart's variable of the
  # same name. The volume names `files`, `backups` and `proposed` are taken, and so is the path
  # /etc/squorum. The secrets and resize Jobs run before Helm creates anything, so their Secrets and
  # ConfigMaps are optional unless you set `optional: false` on them.
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  # Each of these sections takes the same keys for one Job. Its lists are appended to those above, and
  # its other values take precedence.
  secrets: {}
  resize: {}
  apply: {}
  # This section also applies to the restore Job.
  backup:
    # If this is not empty, the chart creates the service account NAME-backup with these annotations.
    serviceAccountAnnotations: {}
jobResources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 1Gi}
