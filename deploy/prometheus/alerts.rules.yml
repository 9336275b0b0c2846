# Every alert has a run-book of its name. critical: work stands still or is about to; warning: look at it today.
# Every alert keeps the label `installation`. The external label `celeriac_runbooks` makes the run-book links absolute.
# An alert about one model, task, queue, schedule, DAG or token has its name and its team as labels.
# One fault gives one page: a symptom waits longer than its cause, and is quiet while the cause fires.
groups:
  - name: celeriac-services
    rules:
      - alert: CeleriacNoSchedulerReady
        expr: |
          installation:celeriac_expected:group
            unless on (installation) celeriac_broker_state{job="celeriac-scheduler"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'No scheduler is running, or none can be scraped'
          description: Runs are stalled and the API is down. Accepted work is kept and resumes when a scheduler is back.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacNoSchedulerReady.md'

      - alert: CeleriacTargetDown
        expr: |
          up{job="celeriac-scheduler"} == 0 unless on (installation) ALERTS{alertstate="firing", alertname="CeleriacNoSchedulerReady"}
            or up{job=~"celeriac-.*", job!="celeriac-scheduler"} == 0 unless on (installation) ALERTS{alertname="CeleriacWorkerLost"}
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} on {{ $labels.instance }} cannot be scraped'
          description: The process is down, hangs, or rejects the token. Other instances, if any, take over its work.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacTargetDown.md'

      - alert: CeleriacWorkerNotReady
        # A worker may drain for a day. Other alerts name a lost broker, a full disk and an unreachable object store.
        expr: |
          celeriac_worker_ready{check!~"worker|broker|disk"} == 0
            unless on (installation, instance) (celeriac_worker_ready{check=~"worker|broker"} == 0 or celeriac_artifact_store_up == 0)
            unless on (installation) installation:celeriac_outage:max == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The worker on {{ $labels.instance }} fails its check {{ $labels.check }}'
          description: It is alive, but does not take all of its work. Its /readyz gives the reason.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacWorkerNotReady.md'

      - alert: CeleriacPartitionWithoutOwner
        expr: |
          count by (installation) (partition:celeriac_scheduler_is_leader:sum == 0)
            unless on (installation) installation:celeriac_outage:max == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partition(s) have no owner'
          description: Their runs are stalled, although at least one scheduler is up.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacPartitionWithoutOwner.md'

      - alert: CeleriacNoWorker
        # An idle fleet may scale to zero. CeleriacNoPredictWorker covers predictions.
        expr: |
          state:celeriac_workers:max{state="alive"} == 0
            and on (installation) executor_class_state:celeriac_operator_demand:sum > 0
            unless on (installation) ALERTS{alertstate="firing", alertname="CeleriacBrokerDisconnected"}
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Operators are waiting, and no worker is alive
          description: Schedulers receive no worker heartbeats. Operators wait in their queues; predictions are refused with 503.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacNoWorker.md'

      - alert: CeleriacNoFittingWorker
        # It is a warning, because a mistake in one document can cause it.
        expr: |
          sum by (installation, team, executor, needs) (celeriac_operators_without_worker) > 0
            unless on (installation) ALERTS{alertstate="firing", alertname=~"Celeriac(NoWorker|DiskFull|ArtifactStoreUnreachable)"}
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} operator(s) of the team {{ $labels.team }} need {{ $labels.needs }}, which no live {{ $labels.executor }} worker offers'
          description: They wait until such a worker starts. celeriac attention names their DAGs.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacNoFittingWorker.md'

      - alert: CeleriacWorkerLost
        expr: max by (installation, worker) (celeriac_worker_lost)
        labels: { severity: warning }
        annotations:
          summary: 'The worker {{ $labels.worker }} stopped sending heartbeats without shutting down'
          description: The worker was killed, is disconnected or hangs. RabbitMQ redelivers its messages to other workers. The alert clears after 10 minutes.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacWorkerLost.md'

      - alert: CeleriacWorkerFailing
        expr: |
          count by (installation, worker) (worker_subject:celeriac_failures_in_a_row:alone >= 3)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'The worker {{ $labels.worker }} keeps failing {{ $value }} task(s) or model(s) that other workers complete'
          description: It still takes its share of the calls. Pause it, and then repair its host.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacWorkerFailing.md'

      - alert: CeleriacWorkerSetAside
        # The window bridges the trials, during which the worker is not set aside.
        expr: |
          max by (installation, worker) (max_over_time(celeriac_worker_set_aside[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: 'The worker {{ $labels.worker }} was set aside, because it fails operators that others complete'
          description: Other workers take its work, and it is tried again later. Repair its host, or pause it.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacWorkerSetAside.md'

      - alert: CeleriacLeasesExpiring
        # Occasions, not leases: a single worker that dies has as many as it ran attempts, and has an alert of its own.
        expr: max by (installation, instance) (changes(celeriac_scheduler_leases_expired_total[1h])) >= 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} found expired leases on {{ $value }} occasions within an hour'
          description: Workers repeatedly die or pause for several seconds. Long operators restart each time, and fail after the sixth loss.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacLeasesExpiring.md'

      - alert: CeleriacWorkerMemoryHigh
        expr: instance:celeriac_worker_memory:ratio > 0.85
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} and its processes use {{ $value | humanizePercentage }} of their memory'
          description: At the limit the kernel kills a process, and its operator fails.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacWorkerMemoryHigh.md'

      - alert: CeleriacDiskFull
        expr: |
          count by (installation) (celeriac_disk_full == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The artifact disk is full for {{ $value }} process(es){{ with printf `celeriac_disk_full{installation=%q} == 1` $labels.installation | query }}, such as {{ . | sortByLabel "instance" | first | label "instance" }}{{ end }}'
          description: Workers stop taking operators and schedulers refuse new work. Both resume automatically when space is freed.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacDiskFull.md'

      - alert: CeleriacDiskFilling
        expr: |
          max by (installation, instance) (
            predict_linear(celeriac_disk_free_bytes[1h], 4 * 3600) < celeriac_disk_min_free_bytes unless celeriac_disk_full == 1
          )
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'The artifact disk on {{ $labels.instance }} will be full within four hours'
          description: The estimate is based on the last hour. Work stops when the disk is full.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacDiskFilling.md'

      - alert: CeleriacClockSet
        expr: abs(celeriac_clock_offset_seconds) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The clock of {{ $labels.instance }} jumped by {{ $value | humanizeDuration }} or more
          description: Time limits and retries keep using the old time and converge on the new one by six minutes per hour. Schedules use the new time.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacClockSet.md'

  - name: celeriac-work
    rules:
      - alert: CeleriacRunsFailing
        # The last condition finds failures that are spread over a team's DAGs.
        expr: |
          group by (installation, team, dag) (
            subject:celeriac_failures_in_a_row:sum{dag!=""} >= 3 or subject:celeriac_failures_in_a_row:sum{trigger=~"schedule|event"}
          )
            or on (installation, team) (
              (sum by (installation, team) (increase(celeriac_team_runs_finished_total{outcome="failed"}[30m])) >= 3)
                / sum by (installation, team) (increase(celeriac_team_runs_finished_total{outcome=~"succeeded|failed"}[30m])) > 0.2
                unless on (installation, team) last_over_time(ALERTS{alertstate="firing", alertname="CeleriacRunsFailing", dag!=""}[30m])
            )
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ with $labels.dag }}The DAG {{ . }} of the team {{ $labels.team }} is failing{{ else }}{{ $value | humanizePercentage }} of the runs of the team {{ $labels.team }} failed in the last 30 minutes{{ end }}'
          description: One failing operator fails its run, however many others succeed.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacRunsFailing.md'

      - alert: CeleriacScheduleFailing
        # A document's schedule has the name of its DAG. The counter finds a failure that the next firing has followed at once.
        expr: |
          max by (installation, team, schedule, reason) (celeriac_schedule_stalled)
            unless on (installation, schedule, reason) label_replace(
              label_replace(ALERTS{alertname="CeleriacRunsFailing"}, "schedule", "$1", "dag", "(.+)"), "reason", "held", "", ""
            )
            or sum by (installation) (increase(celeriac_schedule_firings_total{outcome="failed"}[1h])) > 0
              unless on (installation) last_over_time(celeriac_schedule_stalled{reason="failed"}[1h])
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ with $labels.schedule }}The schedule {{ . }}{{ else }}A schedule{{ end }} {{ if eq $labels.reason "held" }}is held by a due time that did not succeed{{ else }}could not start its run or task{{ end }}'
          description: No run exists for that due time. celeriac schedules firings NAME gives the cause.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacScheduleFailing.md'

      - alert: CeleriacQueueWithoutConsumer
        # Workers with a full disk or without their object store stop consuming too. Other alerts name those causes.
        expr: |
          queue:celeriac_queue_messages:max{queue!="celeriac.dead-letter"} > 0
            and on (installation, queue) queue:celeriac_queue_consumers:max == 0
            unless on (installation, queue) label_replace(
              celeriac_worker_slots > 0 and on (installation, instance) (celeriac_disk_full == 1 or celeriac_artifact_store_up == 0),
              "queue", "celeriac.$1", "executor", "(.+)"
            )
            unless (
              queue:celeriac_queue_consumers:max{queue=~"celeriac.events.*"}
                and on (installation) (installation:celeriac_outage:max == 1 or ALERTS{alertstate="firing", alertname="CeleriacPartitionWithoutOwner"})
            )
            unless (
              queue:celeriac_queue_consumers:max{queue="celeriac.predict"}
                and on (installation) ALERTS{alertstate="firing", alertname="CeleriacNoPredictWorker"}
            )
            unless on (installation) ALERTS{alertstate="firing", alertname="CeleriacNoWorker"}
            unless on (installation) (
              ALERTS{alertstate="firing", alertname="CeleriacBrokerDisconnected"}
                unless on (installation) celeriac_broker_state{job="celeriac-worker", state="open"} == 1
            )
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} messages in {{ $labels.queue }} and nobody consumes it'
          description: For an executor queue no worker serves that executor; for an event queue no scheduler serves that partition.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacQueueWithoutConsumer.md'

      - alert: CeleriacWorkWaitingLong
        # The gauge without a team covers runs that no scheduler has loaded.
        expr: |
          (
            max by (installation, team) (celeriac_team_oldest_waiting_seconds) > 900
              or on (installation) max by (installation) (celeriac_oldest_waiting_seconds) > 900
          )
            unless on (installation, team) ALERTS{alertstate="firing", alertname="CeleriacNoFittingWorker"}
            unless on (installation) installation:celeriac_outage:max == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'An operator has waited {{ $value | humanizeDuration }} for a worker'
          description: Its upstream operators have finished, but it has not started. celeriac explain shows what it is waiting for.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacWorkWaitingLong.md'

      - alert: CeleriacQueueWaitHigh
        expr: executor:celeriac_task_queue_wait_seconds:p95_rate5m > 300
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: One in twenty {{ $labels.executor }} operators waits longer than {{ $value | humanizeDuration }}
          description: More work is ready than the workers can handle. Runs get slower, but nothing is lost.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacQueueWaitHigh.md'

      - alert: CeleriacNoFreeSlots
        expr: |
          executor_state:celeriac_fleet_slots:max{state="free"} == 0
            and on (installation, executor) executor_state:celeriac_fleet_slots:max{state="busy"} > 0
            and on (installation, executor) (
              label_replace(queue:celeriac_queue_messages:max, "executor", "$1", "queue", "celeriac\\.(.+)") > 0
                or celeriac_pool_operators{state="waiting"} > 0
            )
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: All slots of executor {{ $labels.executor }} have been busy for half an hour while operators wait
          description: The fleet is full, or operators hang without a time limit.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacNoFreeSlots.md'

      - alert: CeleriacTaskFailureRatioHigh
        expr: |
          celeriac:task_failures:ratio_rate30m > 0.2
            and sum by (installation) (increase(celeriac_tasks_finished_total{outcome="failed"}[30m])) >= 10
            unless on (installation) last_over_time(ALERTS{alertstate="firing", alertname="CeleriacRunsFailing"}[30m])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the operators of the last 30 minutes failed'
          description: A data set, an algorithm or a machine is at fault. A single failing DAG that is submitted again and again does this too.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacTaskFailureRatioHigh.md'

      - alert: CeleriacRetriesSurge
        expr: |
          celeriac:task_retries:ratio_rate30m > 0.3
            and sum by (installation) (increase(celeriac_task_retries_total[30m])) >= 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the attempts of the last 30 minutes failed and were retried'
          description: Runs still succeed, but the fleet does much of its work more than once.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacRetriesSurge.md'

      - alert: CeleriacAlgorithmLeaking
        # A series of the counter begins at its first event, which increase() does not see.
        expr: |
          max by (installation, algorithm) (max_over_time(celeriac_executor_leaked_bytes[15m])) > 512 * 1024 * 1024
            or sum by (installation, algorithm) (
              (celeriac_executor_memory_renewals_total unless last_over_time(celeriac_executor_memory_renewals_total[1h] offset 1h))
                or increase(celeriac_executor_memory_renewals_total[1h])
            ) >= 2
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.algorithm }} retains memory after its attempts'
          description: Python processes grow until they are replaced at CELERIAC_MAX_MEMORY_PER_CHILD_MIB.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacAlgorithmLeaking.md'

      - alert: CeleriacPythonProcessesDying
        expr: sum by (installation, instance) (increase(celeriac_executor_process_restarts_total{reason=~"died|start_failed"}[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: Python processes of {{ $labels.instance }} die or do not start
          description: 'Memory ran out, a native library crashes, or the Python environment is broken: {{ $value | humanize }} in 15 minutes.'
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacPythonProcessesDying.md'

      - alert: CeleriacSchedulesOverdue
        expr: |
          min by (installation) (celeriac_schedule_overdue_seconds) > 60
            unless on (installation) installation:celeriac_outage:max == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A schedule has been due for {{ $value | humanizeDuration }} and was not fired
          description: No scheduler is firing schedules, or one schedule keeps failing. Missed times are run later, according to its catch-up policy.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacSchedulesOverdue.md'

      - alert: CeleriacHistoryNotRecorded
        expr: |
          max by (installation, source) (celeriac_history_subscribed) == 0
            unless on (installation) celeriac_task_broker_up == 0
            unless on (installation) installation:celeriac_outage:max == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: No scheduler reads the {{ $labels.source }}s of the task history
          description: Tasks still run, but the history misses them or shows old states.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacHistoryNotRecorded.md'

      - alert: CeleriacNotificationsFailing
        expr: |
          max by (installation) (celeriac_notification_oldest_pending_seconds) > 900
            or sum by (installation) (increase(celeriac_notification_attempts_total{outcome="failed"}[1h])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Notifications do not reach their receivers'
          description: Runs continue, but failures may go unnoticed.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacNotificationsFailing.md'

      - alert: CeleriacRetentionStale
        # 0 until a scheduler has read it.
        expr: time() - max by (installation) (celeriac_retention_last_success_timestamp_seconds != 0) > 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The last complete retention pass was {{ $value | humanizeDuration }} ago
          description: Files or old runs cannot be deleted. Work continues, but the disks are filling up.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacRetentionStale.md'

      - alert: CeleriacTaskBacklog
        # The last condition stands in for the age, which RabbitMQ does not report.
        expr: |
          queue:celeriac_task_queue_messages:max > 0 and on (installation, queue) (
            max by (installation, queue) (celeriac_task_queue_consumers) == 0
              or max by (installation, queue) (celeriac_task_queue_oldest_age_seconds) > 300
              or (
                min_over_time(queue:celeriac_task_queue_messages:max[15m]) > 0
                  and queue:celeriac_task_queue_messages:max >= queue:celeriac_task_queue_messages:max offset 15m
                  unless on (installation, queue) celeriac_task_queue_oldest_age_seconds
              )
          )
            unless on (installation) ALERTS{alertstate="firing", alertname="CeleriacBrokerDisconnected"}
        for: 10m
        labels:
          severity: warning
          team: '{{ with printf `celeriac_team_info{installation=%q, queue=%q}` $labels.installation $labels.queue | query }}{{ . | first | label "team" }}{{ else }}default{{ end }}'
        annotations:
          summary: 'Calls pile up in the task queue {{ $labels.queue }}'
          description: The queue is paused, has no worker, or gets calls faster than its workers finish them.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacTaskBacklog.md'

      - alert: CeleriacCallsOverdue
        expr: sum by (installation, task) (celeriac_plain_tasks_overdue) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Calls of {{ $labels.task }} run far longer than usual'
          description: They may hang. Each one keeps a slot, and its key if the task has a limit.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacCallsOverdue.md'

      - alert: CeleriacCallsLost
        expr: sum by (installation) (increase(celeriac_background_changes_total{change="calls_lost"}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: Calls of tasks lost their messages in a restore or a change of broker
          description: They will not run unless you retry them. celeriac attention lists them with the error CallLost.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacCallsLost.md'

      - alert: CeleriacPlainTaskFailureRatioHigh
        # The last condition finds failures that are spread over a queue's tasks. No success could end a streak of unknown names.
        expr: |
          group by (installation, queue, task) (
            subject:celeriac_failures_in_a_row:sum{task!="", task!="(unknown)"} >= 3
              or (sum by (installation, queue, task) (increase(celeriac_plain_task_outcomes_total{outcome="failed", queue!=""}[30m])) >= 10)
                / sum by (installation, queue, task) (increase(celeriac_plain_task_outcomes_total{outcome=~"succeeded|failed"}[30m])) > 0.2
                unless on (installation, queue, task) last_over_time(worker_subject:celeriac_failures_in_a_row:reported[30m])
          )
            or on (installation, queue) (
              (sum by (installation, queue) (increase(celeriac_plain_tasks_finished_total{outcome="failed"}[30m])) >= 10)
                / sum by (installation, queue) (increase(celeriac_plain_tasks_finished_total{outcome=~"succeeded|failed"}[30m])) > 0.2
                unless on (installation, queue) last_over_time(worker_subject:celeriac_failures_in_a_row:reported[30m])
                unless on (installation, queue) last_over_time(ALERTS{alertstate="firing", alertname="CeleriacPlainTaskFailureRatioHigh", task!=""}[30m])
            )
        for: 5m
        labels:
          severity: warning
          team: '{{ with printf `celeriac_team_info{installation=%q, queue=%q}` $labels.installation $labels.queue | query }}{{ . | first | label "team" }}{{ else }}default{{ end }}'
        annotations:
          summary: '{{ with $labels.task }}The task {{ . }} from {{ $labels.queue }} is failing{{ else }}{{ $value | humanizePercentage }} of the tasks from {{ $labels.queue }} of the last 30 minutes failed{{ end }}'
          description: A service that they call is unreachable, or a caller is sending invalid arguments.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacPlainTaskFailureRatioHigh.md'

  - name: celeriac-engine
    rules:
      - alert: CeleriacSchedulerLagging
        expr: |
          celeriac_scheduler_lag_seconds > 10
            unless on (installation) installation:celeriac_outage:max == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is {{ $value | humanizeDuration }} behind with its events'
          description: Results arrive faster than they are committed, or commits do not get through.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacSchedulerLagging.md'

      - alert: CeleriacOutboxStuck
        expr: |
          sum by (installation, instance) (min_over_time(celeriac_outbox_pending[5m])) > 0
            and on (installation, instance) sum by (installation, instance) (increase(celeriac_tasks_published_total[5m])) == 0
            unless on (installation, instance) celeriac_broker_state{state="open"} == 0
            unless on (installation) installation:celeriac_outage:max == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} ready operators and publishes none'
          description: The broker is not accepting messages from this scheduler. The operators are kept in the database and published when it recovers.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacOutboxStuck.md'

      - alert: CeleriacIllegalTransition
        # A series of this counter begins at its first event, which increase() does not see: hence the difference.
        expr: |
          sum by (installation) (celeriac_engine_events_total{disposition="illegal"})
            - (sum by (installation) (celeriac_engine_events_total{disposition="illegal"} offset 1h) or 0 * installation:celeriac_expected:group) > 0
        labels: { severity: warning }
        annotations:
          summary: The engine refused {{ $value }} event(s) that the state machine forbids
          description: The cause is a bug in Celeriac or an unknown sender. The events did not change the run.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacIllegalTransition.md'

      - alert: CeleriacRunSetAside
        # Once a minute it is tried again, and does not count meanwhile.
        expr: max_over_time(celeriac_scheduler_runs_set_aside[2m]) > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has set {{ $value }} run(s) aside'
          description: Their rows in the database are damaged or refused. They are stalled until you fix them; other runs continue.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacRunSetAside.md'

      - alert: CeleriacMessagesLost
        expr: sum by (installation) (increase(celeriac_scheduler_messages_lost_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Operator messages were lost and have been resent'
          description: Neither a queue nor a worker had them. The runs continue; find out what removed the messages.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacMessagesLost.md'

      - alert: CeleriacDeadLetterNotEmpty
        expr: queue:celeriac_queue_messages:max{queue="celeriac.dead-letter"} > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} malformed message(s) are parked in celeriac.dead-letter'
          description: A client is sending malformed messages. Their headers name the original queue and the problem.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacDeadLetterNotEmpty.md'

  - name: celeriac-dependencies
    rules:
      - alert: CeleriacBrokerDisconnected
        expr: |
          count by (installation) (
            max by (installation, job, instance) (celeriac_broker_state{state="open"}) == 0 or celeriac_task_broker_up == 0
          )
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ with printf `celeriac_task_broker_up{installation=%q} == 0` $labels.installation | query }}The task broker{{ else }}RabbitMQ{{ end }} is unreachable or blocked for {{ $value }} process(es){{ with printf `celeriac_broker_state{installation=%q, state="open"} == 0` $labels.installation | query }}, such as {{ . | sortByLabel "instance" | first | label "instance" }}{{ end }}'
          description: Unreachable, or blocked by RabbitMQ's memory or disk alarm. Work in flight is kept and answered after the reconnect.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacBrokerDisconnected.md'

      - alert: CeleriacBrokerReconnecting
        expr: sum by (installation, job, instance) (increase(celeriac_broker_reconnects_total[15m])) > 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} ({{ $labels.job }}) lost its connection to RabbitMQ {{ $value | humanize }} times in 15 minutes'
          description: Each disconnect redelivers unacknowledged tasks. Too many can exhaust the delivery limit of a long task.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacBrokerReconnecting.md'

      - alert: CeleriacBrokerSlow
        expr: job:celeriac_publish_confirm_duration_seconds:p95_rate5m > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: RabbitMQ takes {{ $value | humanizeDuration }} to confirm what {{ $labels.job }} publishes
          description: Its disk is slow or it lacks memory. Every operator waits twice for such a confirm.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacBrokerSlow.md'

      - alert: CeleriacDatabaseUnavailable
        # The count of runs is absent when it could not be read for a minute, as when only the connection for pings works.
        expr: |
          max by (installation) (celeriac_database_up) == 0
            or count by (installation) (up{job="celeriac-scheduler"} == 1)
              unless on (installation) (celeriac_dag_runs or celeriac_database_locked)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No scheduler can reach PostgreSQL
          description: Runs are stalled, and their results wait in the event queues. Tokens can predict for an hour; the rest of the API returns 503.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacDatabaseUnavailable.md'

      - alert: CeleriacDatabaseLocked
        expr: |
          max by (installation, pid, user, application) (celeriac_database_locked)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Schedulers wait for a lock of the PostgreSQL session {{ $labels.pid }} (user {{ $labels.user }}, application {{ $labels.application }})'
          description: Work that needs the locked rows is stalled. It resumes when that session ends its transaction.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacDatabaseLocked.md'

      - alert: CeleriacDatabaseErrors
        expr: |
          sum by (installation, instance) (increase(celeriac_store_errors_total[10m])) > 5
            unless on (installation) max_over_time(installation:celeriac_outage:max[10m]) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanize }} database operations of {{ $labels.instance }} failed in 10 minutes'
          description: Connections are refused or cut, or statements run into an outage. The engine retries them; users of the API see 503.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacDatabaseErrors.md'

      - alert: CeleriacDatabaseSlow
        expr: |
          operation:celeriac_store_operation_duration_seconds:p95_rate5m{operation="commitBatch"} > 0.5
            unless on (installation) installation:celeriac_outage:max == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One in twenty commits of the engine takes longer than {{ $value | humanizeDuration }}
          description: PostgreSQL is slow at writing. Every change of every run waits for such a commit.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacDatabaseSlow.md'

      - alert: CeleriacArtifactStoreUnreachable
        expr: |
          count by (installation) (celeriac_artifact_store_up == 0)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'The object store is unreachable for {{ $value }} process(es){{ with printf `celeriac_artifact_store_up{installation=%q} == 0` $labels.installation | query }}, such as {{ . | sortByLabel "instance" | first | label "instance" }}{{ end }}'
          description: The store is unreachable or refuses the credentials. Operators wait, and continue when it is back.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacArtifactStoreUnreachable.md'

  - name: celeriac-http
    rules:
      - alert: CeleriacPredictErrors
        # The share of all requests includes those that are refused before their model is looked up.
        expr: |
          group by (installation, model) (
            subject:celeriac_failures_in_a_row:sum{model!=""} >= 3
              or (model:celeriac_prediction_errors:increase5m >= 5)
                / sum by (installation, model) (increase(celeriac_gateway_predictions_total[5m])) > 0.05
                unless on (installation) last_over_time(worker_subject:celeriac_failures_in_a_row:reported{deployment!=""}[5m])
              or on (installation) (
                celeriac:http_predict_errors:ratio_rate5m > 0.05
                  and sum by (installation) (increase(celeriac_http_request_duration_seconds_count{route=~".*/(predict|infer|invocations)", status=~"5.."}[5m])) >= 5
                  unless on (installation) last_over_time(worker_subject:celeriac_failures_in_a_row:reported{deployment!=""}[5m])
                  unless on (installation) last_over_time(ALERTS{alertstate="firing", alertname="CeleriacPredictErrors", model!=""}[5m])
              )
          )
            unless on (installation) last_over_time(ALERTS{alertstate="firing", alertname=~"Celeriac(NoWorker|NoPredictWorker)"}[2m])
            unless on (installation) ALERTS{alertstate="firing", alertname="CeleriacArtifactStoreUnreachable"}
            unless on (installation) (
              last_over_time(ALERTS{alertstate="firing", alertname="CeleriacBrokerDisconnected"}[2m])
                unless on (installation) min_over_time(celeriac_broker_state{job="celeriac-worker", state="open"}[3m]) == 1
            )
        for: 5m
        labels:
          severity: critical
          team: '{{ with printf `celeriac_team_info{installation=%q, model=%q, queue=""}` $labels.installation $labels.model | query }}{{ . | first | label "team" }}{{ else }}default{{ end }}'
        annotations:
          summary: 'Predictions{{ with $labels.model }} of the model {{ . }}{{ end }} are failing'
          description: 500 means that it cannot be loaded or raises an error, 503 overload, and 504 a missed deadline. celeriac attention gives the cause.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacPredictErrors.md'

      - alert: CeleriacHttpErrors
        expr: |
          celeriac:http_errors:ratio_rate5m > 0.05
            unless on (installation) max_over_time(installation:celeriac_outage:max[2m]) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the API requests are answered with 5xx'
          description: 503 names an unreachable database or broker in its body, 500 is a bug and is logged.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacHttpErrors.md'

      - alert: CeleriacSubmissionsRefused
        # Logins are refused with 429 too; CeleriacLoginsFailing is about those.
        expr: sum by (installation) (rate(celeriac_http_request_duration_seconds_count{status="429", route!~"/api/(v1/)?(auth|users)(/.*)?"}[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Runs have been refused for ten minutes because too many are open
          description: Runs are submitted faster than they finish, or unfinished runs have piled up. Accepted runs continue.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacSubmissionsRefused.md'

      - alert: CeleriacLoginsFailing
        # People mistype; a hundred times in a quarter of an hour they do not.
        expr: sum by (installation) (increase(celeriac_logins_total{outcome=~"failed|throttled"}[15m])) > 100
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | printf "%.0f" }} logins failed within 15 minutes'
          description: Somebody is guessing passwords, or a program is using an outdated one. Login attempts are already throttled.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacLoginsFailing.md'

      - alert: CeleriacTokenExpiring
        expr: min by (installation, team, token, token_id) (celeriac_token_remaining_seconds)
        labels: { severity: warning }
        annotations:
          summary: 'The token {{ $labels.token }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}'
          description: It is in use, and its callers get 401 once it has expired. Give them a new token, and then revoke this one.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacTokenExpiring.md'

  - name: celeriac-serving
    rules:
      - alert: CeleriacNoPredictWorker
        # Somebody asked within the hour: an installation that serves no models needs no such worker.
        expr: |
          queue:celeriac_queue_consumers:max{queue="celeriac.predict"} == 0
            and on (installation) (
              increase(celeriac_gateway_predictions_shed_total[1h]) > 0
                or increase(celeriac_gateway_prediction_duration_seconds_count[1h]) > 0
                or celeriac_gateway_prediction_duration_seconds_count > 0 unless celeriac_gateway_prediction_duration_seconds_count offset 1h
            )
            unless on (installation) ALERTS{alertname="CeleriacNoWorker"}
            unless on (installation) (
              ALERTS{alertstate="firing", alertname="CeleriacBrokerDisconnected"}
                unless on (installation) celeriac_broker_state{job="celeriac-worker", state="open"} == 1
            )
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No worker serves predictions
          description: Predictions are refused at once, 503 with the reason no_worker. Runs continue if other workers are up.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacNoPredictWorker.md'

      - alert: CeleriacPredictionsSlow
        # Half of the deadline that a request without one of its own has.
        expr: celeriac:gateway_prediction_duration_seconds:p99_rate5m > 2.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One prediction in a hundred takes longer than {{ $value | humanizeDuration }}
          description: Requests without a deadline of their own have 5 s. Slower requests get 504 and are not included in this number.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacPredictionsSlow.md'

      - alert: CeleriacPredictionsShed
        expr: |
          celeriac:gateway_predictions_shed:ratio_rate5m > 0.01
            unless on (installation) last_over_time(ALERTS{alertstate="firing", alertname=~"Celeriac(NoWorker|NoPredictWorker)"}[2m])
            unless on (installation) (
              last_over_time(ALERTS{alertstate="firing", alertname="CeleriacBrokerDisconnected"}[2m])
                unless on (installation) min_over_time(celeriac_broker_state{job="celeriac-worker", state="open"}[3m]) == 1
            )
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the predictions are refused because of overload'
          description: Callers get 503 with Retry-After. Accepted requests are answered in time, but demand exceeds the capacity of the predict workers.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacPredictionsShed.md'

      - alert: CeleriacScoresShifted
        expr: model_version:celeriac_predict_psi:increase24h > 0.25
        for: 1h
        labels:
          severity: warning
          team: '{{ with printf `celeriac_team_info{installation=%q, model=%q}` $labels.installation $labels.model | query }}{{ . | first | label "team" }}{{ else }}default{{ end }}'
        annotations:
          summary: 'The scores of {{ $labels.model }}, version {{ $labels.version }}, have drifted since training: PSI {{ $value | printf "%.2f" }}'
          description: Incoming rows differ from the training data, or their columns are filled in differently.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacScoresShifted.md'

  - name: celeriac-compute
    rules:
      - alert: CeleriacComputePlatformAway
        expr: min by (installation, platform) (celeriac_dc_platform_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The compute platform {{ $labels.platform }} cannot be used
          description: Its operators wait, and continue when it is back. Their time limits keep running.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacComputePlatformAway.md'

      - alert: CeleriacComputeJobsWaiting
        expr: |
          sum by (installation, platform) (celeriac_dc_jobs{state=~"waiting_for_capacity|pending"}) > 0
            unless sum by (installation, platform) (increase(celeriac_dc_jobs_ended_total[15m])) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Jobs wait for {{ $labels.platform }}, and none finishes
          description: The cluster has no capacity for them, or is not starting them.
          runbook_url: '{{ or $externalLabels.celeriac_runbooks "docs/operations/runbooks" }}/CeleriacComputeJobsWaiting.md'
