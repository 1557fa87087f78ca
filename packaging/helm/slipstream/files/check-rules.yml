# The alert on the scheduled check of a backup. It needs kube-state-metrics.
# The last lines select our CronJobs: each has the first 39 characters of the name of its backup's Service, as in templates/check.yaml.
name: slipstream-check
rules:
  - alert: SlipstreamCheckFailed
    expr: |
      (max by (namespace, cronjob) (kube_cronjob_status_last_schedule_time)
        unless max by (namespace, cronjob) (kube_cronjob_status_last_successful_time)
          >= max by (namespace, cronjob) (kube_cronjob_status_last_schedule_time))
      and on (namespace, cronjob) kube_cronjob_status_active == 0
      and on (namespace, cronjob) (
        label_replace(kube_cronjob_status_active, "stem", "$1", "cronjob", "(.{1,39}).*-check")
        and on (namespace, stem) label_replace(slipstream_backup_age_seconds, "stem", "$1", "job", "(.{1,39}).*"))
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: The last check of a backup, by the CronJob {{ $labels.namespace }}/{{ $labels.cronjob }}, has failed
      runbook: Read the log of its last Job. If the Job has run out of time, raise backup.check.activeDeadlineSeconds
