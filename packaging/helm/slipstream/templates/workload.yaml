{{- if eq .Values.command "restore" }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "slipstream.metadata" (dict "root" .) | nindent 2 }}
spec:
  backoffLimit: {{ int .Values.restore.backoffLimit }}
  template:
    {{- include "slipstream.pod" . | nindent 4 }}
{{- else }}
apiVersion: apps/v1
kind: {{ eq .Values.command "follow" | ternary "StatefulSet" "Deployment" }}
metadata:
  {{- include "slipstream.metadata" (dict "root" .) | nindent 2 }}
spec:
  replicas: {{ eq .Values.command "mirror" | ternary (int .Values.mirror.replicas) 1 }}
  selector:
    matchLabels:
      {{- include "slipstream.selector" . | nindent 6 }}
  {{- if eq .Values.command "follow" }}
  serviceName: {{ include "slipstream.name" . | quote }}
  podManagementPolicy: Parallel  # so that an upgrade also replaces a pod that is not ready
  {{- if not .Values.volume.existingClaim }}
  volumeClaimTemplates:
    - apiVersion: v1  # the API server adds these two, and Argo CD would report a difference
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.volume.storageClassName }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.volume.size }}
  {{- end }}
  {{- else }}
  # A store takes one writer. Mirrors that may not use the target's group coordinator must not run side by side either.
  strategy:
    type: Recreate
  {{- end }}
  template:
    {{- include "slipstream.pod" . | nindent 4 }}
{{- end }}
