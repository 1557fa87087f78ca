{{- define "slipstream.args" -}}
- {{ .Values.command }}
- --config=/etc/slipstream/config/{{ .Values.command }}.properties
{{- if eq .Values.command "restore" }}
- {{ print "--target=" .Values.target.bootstrapServers | quote }}
- --target-config=/etc/slipstream/config/target.properties
{{- with .Values.restore.at }}
- {{ print "--at=" . | quote }}
{{- end }}
{{- range .Values.topics }}
- {{ print "--topic=" . | quote }}
{{- end }}
{{- range .Values.excludeTopics }}
- {{ print "--exclude=" . | quote }}
{{- end }}
{{- range .Values.groups }}
- {{ print "--group=" . | quote }}
{{- end }}
{{- else }}
- --quiet
- --log-format=text
{{- end }}
{{- if and (eq .Values.command "mirror") .Values.volume.existingClaim }}
- --uncopied-dir=/data/uncopied
{{- end }}
{{- range .Values.extraArgs }}
- {{ quote . }}
{{- end }}
{{- end }}

{{- define "slipstream.pod" -}}
{{- $secrets := include "slipstream.secrets" . | fromJson }}
{{- $isJob := eq .Values.command "restore" -}}
metadata:
  labels:
    {{- merge (include "slipstream.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 4 }}
  annotations:
    checksum/config: {{ include (print .Template.BasePath "/config.yaml") . | sha256sum }}
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  serviceAccountName: {{ default (include "slipstream.name" .) .Values.serviceAccount.name | quote }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  restartPolicy: {{ $isJob | ternary "Never" "Always" }}
  terminationGracePeriodSeconds: 300  # follow syncs its logs, and backup uploads its last records
  securityContext:
    {{- toYaml .Values.podSecurityContext | nindent 4 }}
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ quote . }}
    {{- end }}
  {{- end }}
  {{- range $field := list "nodeSelector" "tolerations" "affinity" }}
  {{- with get $.Values $field }}
  {{ $field }}:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  containers:
    - name: slipstream
      image: "{{ required "image.repository is missing" .Values.image.repository }}:{{ default .Chart.AppVersion .Values.image.tag }}"
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args:
        {{- include "slipstream.args" . | nindent 8 }}
      {{- if or .Values.env (hasKey $secrets "store-credentials") }}
      env:
        {{- if hasKey $secrets "store-credentials" }}
        - name: AWS_SHARED_CREDENTIALS_FILE
          value: /etc/slipstream/secrets/store-credentials
        {{- end }}
        {{- with .Values.env }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
      terminationMessagePolicy: FallbackToLogsOnError
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      resources:
        {{- toYaml .Values.resources | nindent 8 }}
      {{- if not $isJob }}
      ports:
        - name: http
          containerPort: {{ int .Values.http.port }}
      {{- if eq .Values.command "follow" }}
      # After a power cut a large partition may take minutes to load, and nothing responds meanwhile.
      startupProbe:
        httpGet: {path: /readyz, port: http}
        periodSeconds: 5
        timeoutSeconds: 5
        failureThreshold: 2147483647
      {{- end }}
      livenessProbe:
        httpGet: {path: /healthz, port: http}
        periodSeconds: 20
        timeoutSeconds: 10
        failureThreshold: 6
      readinessProbe:
        httpGet: {path: /readyz, port: http}
        periodSeconds: 5
        timeoutSeconds: 5
      {{- end }}
      volumeMounts:
        - {name: config, mountPath: /etc/slipstream/config, readOnly: true}
        {{- if $secrets }}
        - {name: secrets, mountPath: /etc/slipstream/secrets, readOnly: true}
        {{- end }}
        {{- if or .Values.volume.existingClaim (eq .Values.command "follow") }}
        - {name: data, mountPath: /data}
        {{- end }}
        {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    - name: config
      configMap:
        name: {{ include "slipstream.name" . | quote }}
    {{- with $secrets }}
    - name: secrets
      projected:
        defaultMode: 288  # 0440
        sources:
          {{- range $file, $secret := . }}
          - secret:
              name: {{ quote $secret.name }}
              items:
                - {key: {{ quote $secret.key }}, path: {{ quote $file }}}
          {{- end }}
    {{- end }}
    {{- with .Values.volume.existingClaim }}
    - name: data
      persistentVolumeClaim:
        claimName: {{ quote . }}
    {{- end }}
    {{- with .Values.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
