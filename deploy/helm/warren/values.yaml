# The manual is docs/install/helm.md. With these defaults, a release named "warren" has the same
# objects as deploy/kubernetes, and the hook of scaleDown.

# A parent chart may also set `enabled`, for the condition of its dependency.

# NAME, the name of the StatefulSet and of the Service for clients. Empty: the name of the release,
# or RELEASE-warren if this chart is a dependency.
fullnameOverride: ""

# Added to all objects and pods, but not to selectors and volume claims.
commonLabels: {}

# The account of the nodes and the backups. It needs no role, and its token is not mounted.
serviceAccount:
  # Then name pull secrets in imagePullSecrets, because those of the default account do not apply.
  create: false
  # Empty: NAME if the chart creates it, and otherwise the namespace's default account.
  name: ""
  # For an account that the chart creates.
  annotations: {}

# 3 or more. 1 is for development, and tolerates no failure.
replicas: 3

# A hook that makes nodes leave the cluster before an upgrade or a rollback deletes their pods.
scaleDown:
  # false: run `warrenctl leave` yourself before you lower replicas.
  enabled: true
  # How long the nodes may take to leave. Helm's --timeout must be longer.
  timeoutSeconds: 240
  # As under backup. Empty: the values there.
  secretName: ""
  caSecretName: ""
  serverName: ""

image:
  repository: warren
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The volume of each pod. Kubernetes refuses to change these in place: see "Grow the volumes" in
# the manual.
storage:
  size: 10Gi
  # Empty: the default storage class.
  className: ""

# The memory watermark grows from 384 MiB with the stored messages, up to 60% of the memory limit.
resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 1Gi}

# Protocols besides AMQP: kafka, mqtt, stomp, stream, web-mqtt and web-stomp. The Service gets their
# ports. Kafka and stream clients are sent on to POD.NAME-nodes.NAMESPACE.svc. For stream clients
# outside Kubernetes, put the load balancer's name into settings, as stream.advertised_host.
protocols: []

kafka:
  # One Service for each pod, POD-kafka, for clients outside Kubernetes. With tls.clients, they
  # accept only TLS.
  external:
    # NodePort or LoadBalancer. Empty: no such Services.
    type: ""
    # The host that a pod advertises. For LoadBalancer it must contain $(POD_NAME), and resolve to
    # that pod's load balancer. Empty, for NodePort: the IP address of the pod's machine.
    host: ""
    # For NodePort: the first pod's port, which must end in 0. The other pods count up from it.
    firstNodePort: 30920
    # For LoadBalancer: the networks that may connect. Empty: all.
    sourceRanges: []
    # As under service.
    externalTrafficPolicy: ""
    # $(POD_NAME) in a value is replaced.
    annotations: {}

# Lines of warren.conf, such as `heartbeat: 30`. Quote "on" and "off". They are stored in a
# ConfigMap, so pass passwords through extraEnv instead. The schema refuses data_dir, node.name,
# cluster.secret, cluster.tls and default_pass, which the chart sets, and s3.secret_access_key.
settings: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The first administrator: a Secret with the keys username and password. Empty: NAME-default-user,
# if that exists. Without it, the only user is guest, who can connect only from inside a pod.
defaultUser:
  secretName: ""

# A Secret with the key "secret", of at least 16 characters. Empty: Kubernetes generates one.
# Choose this at the installation, because nodes with different secrets refuse each other.
clusterSecret:
  secretName: ""

# A Secret with the key definitions.json, which nodes import when they start. The file must define
# your users, because the cluster then does not create defaultUser.
definitions:
  secretName: ""

tls:
  nodes:
    # A Secret with tls.crt, tls.key and ca.crt, for *.NAME-nodes. Empty: no TLS between nodes.
    secretName: ""
    # To turn TLS off in a running cluster, roll out "both" first.
    mode: only
  clients:
    # A Secret with tls.crt and tls.key. It opens AMQPS on 5671 and HTTPS on 15671.
    secretName: ""
    # Closes 5672, 15672 and the plain ports of `protocols`.
    closePlainPorts: false

service:
  type: ClusterIP
  # For LoadBalancer: the networks that may connect, such as 10.0.0.0/8. Empty: all.
  sourceRanges: []
  # For LoadBalancer and NodePort: Cluster, or Local, which preserves the clients' addresses.
  externalTrafficPolicy: ""
  annotations: {}
  # false: the HTTP API and the web UI get a ClusterIP Service of their own, NAME-management.
  management: true

# "required" puts each pod on a machine of its own. Use it in production.
antiAffinity: preferred
# The chart adds the labelSelector to each constraint.
topologySpreadConstraints: []
# Whether an init container asks the Kubernetes API for the pod's zone, which needs a Role: always,
# never or auto. auto means before Kubernetes 1.35, where pods have no label with their zone.
zoneLookup: auto
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# true: the platform chooses the user and the group of the volumes, as OpenShift does. Otherwise
# both are 5672.
assignedUid: false
# Replaces fields of the pods' security context, for example {runAsUser: 1000, fsGroup: 1000}.
podSecurityContext: {}

# Lets Kubernetes evict only one pod at a time.
podDisruptionBudget:
  enabled: true

# Opens the cluster port only to this release's nodes, and the other ports only to these
# NetworkPolicy peers. The default peer means all pods of the namespace.
networkPolicy:
  enabled: false
  clients: [{podSelector: {}}]
  metrics: [{podSelector: {}}]

# It needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# The shipped alerts, for the Prometheus Operator. They cover every cluster that Prometheus scrapes,
# so enable them in only one release.
prometheusRule:
  enabled: false
  labels: {}

backup:
  # An existing PersistentVolumeClaim for the backups. Empty: no backups.
  claimName: ""
  # The folder on that volume. Empty: NAME.
  folder: ""
  schedule: "0 3 * * *"
  suspend: false
  keep: 7
  # An administrator: a Secret with the keys username and password. Empty: defaultUser's Secret.
  secretName: ""
  # With tls.clients: a Secret whose ca.crt verifies the nodes. Empty: tls.clients.secretName.
  caSecretName: ""
  # With tls.clients: a name that the certificate covers. Empty: NAME.
  serverName: ""
  # Further arguments of `warrenctl backup` and of `warrenctl restore`.
  args: []
  restoreArgs: []
  resources:
    requests: {cpu: 100m, memory: 128Mi}

# The continuous archive. After each installation and upgrade, a Job runs `warrenctl start_archive`
# until it succeeds, but not while the archive is halted. It logs in as the backups do: see
# secretName, caSecretName and serverName there.
archive:
  # s3://BUCKET/PREFIX, or file:/FOLDER on a volume that extraVolumes gives to all pods. Emptying
  # it does not stop the archive: run `warrenctl stop_archive`.
  url: ""
  # How far back a restore can go.
  keep: 7d
  # The time between two moments that can be restored.
  interval: 1s

# Fills a new installation from an archive. The first pod restores it, and the others join. It
# refuses to start if its volume has other data. Empty these values when all pods are ready.
restore:
  # As under archive, which must then be empty or name another place.
  url: ""
  # A time in UTC and in quotes, such as "2027-01-05T09:30:00Z". Empty: the newest moment.
  until: ""

# How the nodes reach the buckets of archive and restore.
s3:
  # Such as https://s3.example.com. Empty: Amazon S3.
  endpoint: ""
  region: ""
  # A Secret whose key "credentials" has the format of ~/.aws/credentials. The nodes use a changed
  # Secret without a restart.
  secretName: ""
  # A Secret whose ca.crt verifies the endpoint. Empty: the image's authorities.
  caSecretName: ""
