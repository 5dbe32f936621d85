# Number of servers with a volume. Change it to scale up or down. 0 stops the ensemble and keeps its data.
replicas: 3
# Number of servers that vote. The others are observers, and replace a voter that stays down.
voters: 3
# zab, raft or paxos. Choose it before the first installation.
consensus: zab
storage:
  # memory, or rocksdb for a tree that is larger than memory. Each server converts its data when it restarts.
  mode: memory
  # The memory budget of rocksdb in MiB. Request about 350Mi more than this in resources and observers.resources.
  cacheMb: 256

image:
  # Copy the image to your registry: see docs/reference/container-image.md.
  repository: quorate
  # Default: the chart's appVersion.
  tag: ''
  pullPolicy: IfNotPresent
  pullSecrets: []

# A parent chart can set these for all its dependencies.
# global:
#   imageRegistry: Replaces the registry in image.repository.
#   imagePullSecrets: Added to image.pullSecrets.
#   clusterDomain: Applies to a new release that has no clusterDomain.

# Further lines of zoo.cfg. They are stored in a ConfigMap, so keep passwords out of them.
config:
  tickTime: 2000
  # Keeps the leader in the zone of the writers.
  # quorate.leaderZone: eu-west-1a
  # All clients may share one source address behind a proxy or a node port.
  maxClientCnxns: 0
  4lw.commands.whitelist: srvr,ruok,mntr

# HOST:PORT of a Quorate ensemble outside this release. The servers join it, and never create an ensemble of their own.
# joinSecret.existingSecret must hold that ensemble's secret. Remove this value once the other servers have left.
join: ''

joinSecret:
  # Name of a Secret that holds the join secret. Default: the chart generates one.
  existingSecret: ''
  key: join-secret

# The user `admin`, who may take backups, drain servers and bypass ACLs. A superDigest in the servers' settings takes precedence.
administrator:
  # Name of a Secret that holds the password. Default: the chart generates one. With joinSecret.existingSecret, the servers of a new
  # ensemble do that instead, and keep it in /data/admin-password.
  existingSecret: ''
  key: password

# Scheduled backups and archived logs, in a bucket or on one volume that all pods mount. The chart never deletes them.
# The pod that takes the backups needs up to 130Mi more memory.
backup:
  enabled: false
  interval: 6h
  retainCount: 12
  # s3://BUCKET/PREFIX, in place of the volume. No other ensemble may write there.
  url: ''
  # A Secret whose keys become variables of the pods: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and, for a store other
  # than Amazon S3, AWS_ENDPOINT_URL. With a role for the service account, no Secret is needed.
  existingSecret: ''
  # The size of the volume.
  size: 20Gi
  # A class that offers ReadWriteMany volumes, such as NFS, EFS or Azure Files. Default: the cluster's default storage class.
  storageClass: ''
  # A ReadWriteMany claim to use instead. No other ensemble may write to it.
  existingClaim: ''
  # With serviceMonitor.enabled, adds the backup alerts as a PrometheusRule. Turn it off if Prometheus loads deploy/prometheus/alerts.yml.
  alerts: true

# Creates the ensemble from the backups. The servers' claims must not exist. Turn it off again once the pods are ready.
restore:
  enabled: false
  # For example 2026-03-02T14:30:00Z. Default: the last archived transaction.
  toTime: ''
  # A folder of the backups, such as history-ID. Default: all of them.
  from: ''
  # Also restores the users and grants of that time, even those that were removed later.
  oldAccess: false

# Each Secret holds a key store (the private key and its certificate chain in one file) and a trust store.
tls:
  # Serves clients on ports.secureClient instead of ports.client.
  client:
    secretName: ''
    keyStoreKey: tls-combined.pem
    trustStoreKey: ca.crt
    # need, want or none: whether clients must present a certificate.
    clientAuth: need
    # Keeps ports.client open too. Needed to add TLS to an existing ensemble.
    allowPlaintext: false
  # Encrypts the traffic between servers.
  quorum:
    secretName: ''
    keyStoreKey: tls-combined.pem
    trustStoreKey: ca.crt

persistence:
  size: 8Gi
  # Default: the cluster's default storage class.
  storageClass: ''

resources:
  requests:
    cpu: 250m
    memory: 256Mi

# Servers without a volume that never vote. They add read capacity.
observers:
  # Ignored with autoscaling.
  replicas: 0
  autoscaling:
    enabled: false
    minReplicas: 1
    maxReplicas: 5
    # cpu: the observers' CPU use. wanted: the number of observers that the leader asks for, which needs a metrics adapter.
    metric: cpu
    targetCPUUtilizationPercentage: 70
    scaleDownStabilizationSeconds: 300
  # A server uses about one core, so the CPU target is a share of one core.
  resources:
    requests:
      cpu: '1'
      memory: 256Mi

# The client, quorum and election ports are part of the membership. Choose them before the first installation.
ports:
  client: 2181
  secureClient: 2281
  quorum: 2888
  election: 3888
  admin: 8080

service:
  type: ClusterIP
  annotations: {}

serviceAccount:
  # For example eks.amazonaws.com/role-arn, for access to backup.url.
  annotations: {}

serviceMonitor:
  # Needs the Prometheus Operator.
  enabled: false
  interval: 30s
  labels: {}

networkPolicy:
  # Lets only the pods of this release reach the quorum, election and observer master ports.
  # Default: off, unless the installed release has the policy or allowClients is false.
  enabled: null
  # Opens all other TCP ports to everyone. Policies add up, so set it to false if your own policies select the clients.
  allowClients: true

podDisruptionBudget:
  enabled: true

# soft prefers one server per node, hard requires it, and none does neither. `affinity` replaces this rule.
antiAffinity: soft
affinity: {}
# Default: prefer an even spread over zones. A constraint without a labelSelector applies to the pods of its StatefulSet.
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ''
podAnnotations: {}
podLabels: {}

# RollingUpdate restarts the servers one at a time. With OnDelete, a server gets new values only when you delete its pod.
updateStrategy: RollingUpdate
# A server normally stops within seconds. This is the longest that it waits, during a rollout, for another server to recover,
# or, in a scale-down, to leave the ensemble. It includes the drain that follows SIGTERM: at most quorate.drainTimeout, 10 s by default.
terminationGracePeriodSeconds: 3600
# Default: global.clusterDomain, or cluster.local.
clusterDomain: null

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# Further arguments of `quorate server`. $(NAME) expands to a variable of extraEnv.
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The objects are named RELEASE-quorate, or RELEASE-ALIAS if a parent chart gives this one an alias. The first value replaces the second
# part, and the second value the whole name. Changing either creates a new ensemble with new volumes.
nameOverride: ''
fullnameOverride: ''
