# One release runs one command. docs/guides/run-in-kubernetes.md has examples.

# mirror: from source to target. backup: from source to a store. follow: from source to a volume.
# restore: a Job that writes a restore point from a store to target.
command: mirror

# Objects are named RELEASE, or RELEASE-NAME with a nameOverride other than "slipstream".
# Under a parent chart, NAME is the alias if the chart is there several times, or if its values have `enabled`.
# With a NAME, a result that is too long or has illegal characters ends with a hash.
# `helm upgrade` keeps installed names when that changes. `helm template` and Argo CD cannot see them: set nameOverride first.
nameOverride: ""
fullnameOverride: ""
commonLabels: {}
commonAnnotations: {}

image:
  registry: ""  # global.imageRegistry replaces it, unless the repository starts with a host
  repository: ""  # required in a clone: where you pushed the image of packaging/Dockerfile
  tag: ""  # default: the chart's appVersion
  digest: ""  # replaces the tag
  pullPolicy: IfNotPresent
  pullSecrets: []  # names; global.imagePullSecrets are added

source:
  alias: source  # a mirror puts it in front of topic names, unless mirror.keepTopicNames is set
  bootstrapServers: ""
  tls:
    enabled: false
    caSecret: {}  # {name, key}; without it the image's CAs are trusted
    caSecrets: []  # or several; without a key, all *.crt and *.pem of that Secret
    certificateSecret: {}  # {name, certificate, key}, if the brokers ask for a certificate
    keystoreSecret: {}  # or {name, key, passwordKey} of a PKCS12 or JKS keystore
  sasl:
    mechanism: ""  # PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI or AWS_MSK_IAM
    username: ""
    passwordSecret: {}  # {name, key}
  settings: {}  # further ssl.*, sasl.* and https.* settings
  secretSettings: {}  # settings whose values are in Secrets, as in sasl.jaas.config: {name, key}

target:  # the fields are those of source
  alias: target
  bootstrapServers: ""
  tls:
    enabled: false
    caSecret: {}
    caSecrets: []
    certificateSecret: {}
    keystoreSecret: {}
  sasl:
    mechanism: ""
    username: ""
    passwordSecret: {}
  settings: {}
  secretSettings: {}

# Names or regular expressions. An empty list is the command's default: all topics and groups. follow needs topics.
# A mirror with mirror.defaults=slipstream needs topics too, and groups unless mirror.syncGroupOffsets is false: write [".*"] for all.
topics: []
excludeTopics: []  # replaces the default exclusions of mirror.defaults=mirrormaker; topics.exclude in `settings` replaces this list
groups: []  # mirror, backup and restore

mirror:
  # slipstream: copy what `slipstream mirror --topic ... --group ...` would. Topics keep their names, and aliases have no effect.
  #   It takes only the `settings` that have a flag. Those of a connection belong into source.settings and target.settings.
  # mirrormaker: as MirrorMaker 2, also copy ACLs, put the source's alias in front of names, and leave out
  #   the topics mm2.*\.internal, .*\.replica, __.* and the groups console-consumer-.*, __.*
  #   unless excludeTopics, or groups.exclude in `settings`, replaces that list.
  #   Topics that start with __ or a dot, and MirrorMaker's own, are left out in any case.
  defaults: mirrormaker
  # Pods share the partitions through a group at the target. Their user needs READ for the groups slipstream-mirror-* there.
  # mirrormaker: all mirrors with the same clusters and prefix are one group. Without the permission each copies everything.
  # slipstream: each release or alias has its own group, so let them copy different topics. Without the permission nothing is copied.
  #   The group is slipstream-mirror-helm.NAMESPACE.RELEASE.HASH[.PREFIX], with a hash of the alias and of source.bootstrapServers.
  #   If all that is the same for another source, in another Kubernetes cluster, give each its own mirror.group.id in `settings`.
  #   An empty mirror.group.id means no group, for a target that forbids it or has a group.min.session.timeout.ms above 10 s.
  #   Then a second pod, as after a node was cut off, writes duplicates.
  replicas: 1
  keepTopicNames: false
  syncGroupOffsets: true

store:  # backup and restore
  location: ""  # s3://BUCKET/PREFIX, or a directory below /data
  endpoint: ""
  region: ""
  credentialsSecret: {}  # {name, key} of a file like ~/.aws/credentials; without it the pod's role is used
  caSecret: {}  # {name, key}
  keySecret: {}  # {name, key} of the key of an encrypted backup

backup:
  keep: ""  # such as 30d; without it nothing is deleted
  check:  # a CronJob that runs `restore --check` on the backup's store; monitoring.alerts reports a failure, with kube-state-metrics
    schedule: ""  # such as "0 3 * * *"
    maxAge: 2h  # it fails if the newest restore point is older, so keep this above the backup's interval.ms; "": no limit
    # By default a check downloads the whole newest restore point. It fails if that lacks a plain name of `topics`; patterns may match nothing.
    # A --topic here replaces those names: with "--topic=orders.*,.*" it fails if no topic matches orders.*.
    # With --scrub=30d it reads today's thirtieth of all kept objects instead. It then needs a daily schedule, and still checks the topics.
    extraArgs: []
    activeDeadlineSeconds: 86400  # a check fails after this time, so that one that hangs does not block the next

restore:
  at: ""  # such as 2026-12-22T14:29Z; default: the newest restore point. backup.check ignores it
  backoffLimit: 3  # each try resumes the one before

# The volume at /data. follow gets a new claim unless one is named; the other commands have none unless one is named.
volume:
  existingClaim: ""
  size: 100Gi
  storageClassName: ""

settings: {}  # further lines of the command's file, such as throttle: 50MB/s; they win over the values above. restore: only s3.*
extraArgs: []  # --topic, --exclude and --group replace the lists above; for restore and mirror.defaults=slipstream they add to them
logFormat: ""  # text or json; default: text, but lines without time and level for restore and the check
env: []
envFrom: []
extraVolumes: []
extraVolumeMounts: []  # a mount at /tmp replaces the chart's emptyDir for temporary files

http:
  host: 0.0.0.0  # "[::]" in a cluster with IPv6
  port: 8080

resources:
  requests:
    cpu: 100m
    memory: 384Mi
  limits:
    memory: 384Mi

monitoring:
  serviceMonitor: false  # these two need the Prometheus operator
  alerts: false  # they cover all releases, so one release is enough. Two of them need kube-state-metrics
  dashboard: false  # a ConfigMap for Grafana's sidecar
  labels: {}  # of these three, for Prometheus' selectors

# If aliases under one parent share an account, set create: false and no annotations for all but one. Each would create it otherwise.
# The warning about annotations without effect is in the notes. Helm prints those of a dependency only with --render-subchart-notes.
serviceAccount:
  create: null  # default: true, unless it has a name and no annotations; an account that exists already is left alone
  name: ""  # default: that of the other objects
  annotations: {}

podAnnotations: {}
podLabels: {}
podSecurityContext:  # on OpenShift set the three ids to null
  runAsNonRoot: true
  runAsUser: 9092
  runAsGroup: 9092
  fsGroup: 9092
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
nodeSelector: {}
tolerations: []
affinity: {}
securityContext:  # of the container
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
topologySpreadConstraints: []
priorityClassName: ""
schedulerName: ""
runtimeClassName: ""
hostAliases: []
dnsPolicy: ""
dnsConfig: {}
initContainers: []
sidecars: []
terminationGracePeriodSeconds: 300  # follow syncs its logs, and backup uploads its last records

# A probe with exec, tcpSocket or grpc sends no HTTP request.
startupProbe:  # only follow: after a power cut a large partition may take minutes to load, and nothing responds meanwhile
  enabled: true
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 2147483647
livenessProbe:
  enabled: true
  periodSeconds: 20
  timeoutSeconds: 10
  failureThreshold: 6
readinessProbe:
  enabled: true
  periodSeconds: 5
  timeoutSeconds: 5

valuesVersion: 2  # do not set it: the chart recognises the older defaults of `helm upgrade --reuse-values` by it
