# One release runs one command. docs/guides/run-in-kubernetes.md has examples.

# mirror: from source to target. backup: from source to a store. follow: from source to a volume.
# restore: a Job that writes a restore point from a store to target.
command: mirror

image:
  repository: ""  # a release's image, or one built from packaging/Dockerfile
  tag: ""  # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []  # names

source:
  alias: source  # a mirror puts it in front of topic names, unless mirror.keepTopicNames is set
  bootstrapServers: ""
  tls:
    enabled: false
    caSecret: {}  # {name, key}; without it the image's CAs are trusted
    certificateSecret: {}  # {name, certificate, key}, if the brokers ask for a certificate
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
    certificateSecret: {}
  sasl:
    mechanism: ""
    username: ""
    passwordSecret: {}
  settings: {}
  secretSettings: {}

# Names or regular expressions. An empty list is the command's default: all topics and groups. follow needs topics.
# A mirror leaves out what MirrorMaker 2 does, such as the groups connect-.*, and its log says so for a name that stands here.
topics: []
excludeTopics: []
groups: []  # mirror, backup and restore

mirror:
  replicas: 1  # they share the partitions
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

restore:
  at: ""  # such as 2026-12-22T14:29Z; default: the newest restore point
  backoffLimit: 3  # each try resumes the one before

# The volume at /data. follow gets a new claim unless one is named; the other commands have none unless one is named.
volume:
  existingClaim: ""
  size: 100Gi
  storageClassName: ""

settings: {}  # further lines of the command's file, such as throttle: 50MB/s; they win over the values above. restore: only s3.*
extraArgs: []
env: []
extraVolumes: []
extraVolumeMounts: []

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
  alerts: false  # they cover all releases, so one release is enough
  dashboard: false  # a ConfigMap for Grafana's sidecar
  labels: {}  # of these three, for Prometheus' selectors

serviceAccount:
  name: ""  # an existing one; default: the release gets its own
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
