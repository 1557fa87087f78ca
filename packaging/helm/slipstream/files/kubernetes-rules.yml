# The alerts on pods that serve no metrics. They need kube-state-metrics, and find the pods of all releases by the container's name.
# A pod has its resource requests before it is scheduled, and its info afterwards.
name: slipstream-kubernetes
rules:
  # The last lines select our CronJobs in three ways:
  # - This release's, by its name. templates/monitoring.yaml replaces NAMESPACE and CRONJOB.
  # - Another release's, by a pod of its Jobs. A Job deletes its pod at the deadline, so earlier pods count too.
  # - One that cannot create pods, by the first 39 characters of the name of its backup's Service, as in slipstream.checkName.
  - alert: SlipstreamCheckFailed
    expr: |
      (max by (namespace, cronjob) (kube_cronjob_status_last_schedule_time)
        unless max by (namespace, cronjob) (kube_cronjob_status_last_successful_time)
          >= max by (namespace, cronjob) (kube_cronjob_status_last_schedule_time))
      and on (namespace, cronjob) kube_cronjob_status_active == 0
      and on (namespace, cronjob) (
        kube_cronjob_status_active{namespace="NAMESPACE",cronjob="CRONJOB"}
        or label_replace(
          last_over_time(kube_pod_container_info{container="slipstream",pod=~".*-check-.*"}[7d])
            or last_over_time(kube_pod_container_resource_requests{container="slipstream",pod=~".*-check-.*"}[7d]),
          "cronjob", "$1", "pod", "(.*-check)-[0-9]+-?[a-z0-9]{5}")
        or label_replace(kube_cronjob_status_active, "stem", "$1", "cronjob", "(.{1,39}).*-check")
          and on (namespace, stem) label_replace(slipstream_backup_age_seconds, "stem", "$1", "job", "(.{1,39}).*"))
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: The last check of a backup, by the CronJob {{ $labels.namespace }}/{{ $labels.cronjob }}, has failed
      runbook: Read the log of its last Job. If the Job has run out of time, raise backup.check.activeDeadlineSeconds

  # SlipstreamNotStarted reports a pod that waits for its clusters.
  - alert: SlipstreamPodNotReady
    expr: |
      max by (namespace, pod) (kube_pod_container_info{container="slipstream"} or kube_pod_container_resource_requests{container="slipstream"})
      unless on (namespace, pod) (
        kube_pod_container_status_ready{container="slipstream"} == 1
        or kube_pod_status_phase{phase=~"Succeeded|Failed"} == 1
        or kube_pod_owner{owner_kind="Job"}
        or slipstream_starting == 1)
    for: 15m
    labels:
      severity: critical
    annotations:
      summary: The pod {{ $labels.namespace }}/{{ $labels.pod }} has not been ready for 15 minutes
      runbook: Run kubectl describe pod. It shows why the pod cannot start, or the last lines of a run that has failed
