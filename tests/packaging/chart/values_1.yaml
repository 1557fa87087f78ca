# The values.yaml of the chart of 3eb8ffd6, without its comments. This file never changes.
command: mirror
image:
  repository: ""
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []
source:
  alias: source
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
target:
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
topics: []
excludeTopics: []
groups: []
mirror:
  replicas: 1
  keepTopicNames: false
  syncGroupOffsets: true
store:
  location: ""
  endpoint: ""
  region: ""
  credentialsSecret: {}
  caSecret: {}
backup:
  keep: ""
restore:
  at: ""
  backoffLimit: 3
volume:
  existingClaim: ""
  size: 100Gi
  storageClassName: ""
settings: {}
extraArgs: []
env: []
extraVolumes: []
extraVolumeMounts: []
http:
  host: 0.0.0.0
  port: 8080
resources:
  requests:
    cpu: 100m
    memory: 384Mi
  limits:
    memory: 384Mi
monitoring:
  serviceMonitor: false
  alerts: false
  dashboard: false
  labels: {}
serviceAccount:
  name: ""
  annotations: {}
podAnnotations: {}
podLabels: {}
podSecurityContext:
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
