# The defaults that values.yaml has gained since the chart's first release, for templates/early/defaults.yaml.
nameOverride: ""
fullnameOverride: ""
commonLabels: {}
commonAnnotations: {}
image: {registry: "", digest: ""}
source:
  tls: {caSecrets: [], keystoreSecret: {}}
target:
  tls: {caSecrets: [], keystoreSecret: {}}
mirror: {defaults: mirrormaker}
store: {keySecret: {}}
backup:
  check: {schedule: "", maxAge: 2h, extraArgs: [], activeDeadlineSeconds: 86400}
logFormat: ""
envFrom: []
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
topologySpreadConstraints: []
priorityClassName: ""
schedulerName: ""
runtimeClassName: ""
hostAliases: []
dnsPolicy: ""
dnsConfig: {}
initContainers: []
sidecars: []
terminationGracePeriodSeconds: 300
startupProbe: {enabled: true, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 2147483647}
livenessProbe: {enabled: true, periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 6}
readinessProbe: {enabled: true, periodSeconds: 5, timeoutSeconds: 5}
