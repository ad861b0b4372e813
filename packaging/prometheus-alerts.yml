# Alert rules for a RainStorm cluster. List this file under rule_files in prometheus.yml, and scrape every node.
# docs/operating/monitoring.md describes the metrics. The label `instance` is dropped where it only says which node leads.
groups:
  - name: rainstorm-jobs
    rules:
      - alert: RainStormJobFailed
        expr: max without (instance, state) (rainstorm_job_state{state="failed"}) == 1
        labels: { severity: critical }
        annotations:
          summary: "Job {{ $labels.job_id }} has failed"
          description: >-
            "rainstorm why {{ $labels.job_id }}" shows the error. The alert ends when the job is resumed or removed.

      # The job would need more than five minutes for the input that is waiting. A lag below 64 KiB is ignored, because
      # an unfinished line can wait for any length of time.
      - alert: RainStormJobLagging
        expr: |
          max without (instance) (rainstorm_job_lag_bytes > 65536)
            > 300 * sum without (instance, direction) (rate(rainstorm_job_bytes_total{direction="in"}[2m]))
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Job {{ $labels.job_id }} is {{ $value | humanize1024 }}B behind its input"
          description: '"rainstorm why {{ $labels.job_id }}" names the cause.'

      - alert: RainStormJobWaiting
        expr: max without (instance, state) (rainstorm_job_state{state="waiting"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Job {{ $labels.job_id }} has been waiting for five minutes"
          description: '"rainstorm why {{ $labels.job_id }}" shows what it waits for.'

      - alert: RainStormInputExpiring
        expr: max without (instance) (rainstorm_job_expiring_bytes) > 0
        labels: { severity: critical }
        annotations:
          summary: "Retention will soon delete input that job {{ $labels.job_id }} has not read"
          description: Raise the retention of its stream, or give the job more tasks.

  - name: rainstorm-cluster
    rules:
      - alert: RainStormNoLeader
        expr: max without (instance) (rainstorm_jobs_leader) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No node leads the jobs, so failed tasks are not replaced and jobs have no metrics
          description: Check the meta store with "rainstorm status", and check that every node is scraped.

      - alert: RainStormNodeFailed
        expr: max without (instance, state) (rainstorm_members{state="failed"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Failed nodes: {{ $value }}"
          description: '"rainstorm node ls" lists them.'

      - alert: RainStormDiskFull
        expr: rainstorm_files_disk_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} is too full for new files"
          description: Free space on it, or remove files with "rainstorm fs rm".

      - alert: RainStormReplicasMissing
        expr: max without (instance) (rainstorm_files_groups_not_whole) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Placement groups that lack a replica: {{ $value }}"
          description: '"rainstorm status" shows what their repair waits for.'
