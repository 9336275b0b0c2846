# Unit tests of the group celeriac-work in alerts.rules.yml: promtool test rules deploy/prometheus/tests/*.test.yml
rule_files: [../recording.rules.yml, ../alerts.rules.yml]
evaluation_interval: 1m

tests:
  - name: 'CeleriacQueueWithoutConsumer fires: operators wait for an executor that no worker serves'
    interval: 1m
    input_series:
      - series: 'celeriac_queue_messages{instance="s1:8780", queue="celeriac.local"}'
        values: '0 7x20'
      - series: 'celeriac_queue_consumers{instance="s1:8780", queue="celeriac.local"}'
        values: '0x20'
      - series: 'celeriac_queue_messages{instance="s1:8780", queue="celeriac.predict"}'
        values: '3x20'
      - series: 'celeriac_queue_consumers{instance="s1:8780", queue="celeriac.predict"}'
        values: '2x20'
    alert_rule_test:
      - alertname: CeleriacQueueWithoutConsumer
        eval_time: 5m
        exp_alerts:
          - exp_labels: { queue: celeriac.local, severity: critical }
            exp_annotations:
              summary: '7 messages in celeriac.local and nobody consumes it'
              description: For an executor queue no worker serves that executor; for an event queue no scheduler serves that partition.
              runbook_url: docs/operations/runbooks/CeleriacQueueWithoutConsumer.md

  - name: 'CeleriacQueueWithoutConsumer is quiet: an idle queue has no consumer'
    interval: 1m
    input_series:
      - series: 'celeriac_queue_messages{instance="s1:8780", queue="celeriac.dc"}'
        values: '0x20'
      - series: 'celeriac_queue_consumers{instance="s1:8780", queue="celeriac.dc"}'
        values: '0x20'
    alert_rule_test:
      - { alertname: CeleriacQueueWithoutConsumer, eval_time: 10m }

  - name: 'CeleriacQueueWithoutConsumer is quiet: the dead-letter queue never has one'
    interval: 1m
    input_series:
      - series: 'celeriac_queue_messages{instance="s1:8780", queue="celeriac.dead-letter"}'
        values: '5x20'
      - series: 'celeriac_queue_consumers{instance="s1:8780", queue="celeriac.dead-letter"}'
        values: '0x20'
    alert_rule_test:
      - { alertname: CeleriacQueueWithoutConsumer, eval_time: 10m }

  - name: 'CeleriacQueueWaitHigh fires: a tenth of the operators waits longer than five minutes'
    interval: 1m
    input_series:
      - series: 'celeriac_task_queue_wait_seconds_bucket{executor="local", le="300"}'
        values: '0+90x40'
      - series: 'celeriac_task_queue_wait_seconds_bucket{executor="local", le="600"}'
        values: '0+100x40'
      - series: 'celeriac_task_queue_wait_seconds_bucket{executor="local", le="+Inf"}'
        values: '0+100x40'
    alert_rule_test:
      - alertname: CeleriacQueueWaitHigh
        eval_time: 25m
        exp_alerts:
          - exp_labels: { executor: local, severity: warning }
            exp_annotations:
              summary: One in twenty local operators waits longer than 7m 29s
              description: 'More work is ready than the workers can handle. Runs get slower, but nothing is lost.'
              runbook_url: docs/operations/runbooks/CeleriacQueueWaitHigh.md

  - name: 'CeleriacQueueWaitHigh is quiet: all start within five minutes'
    interval: 1m
    input_series:
      - series: 'celeriac_task_queue_wait_seconds_bucket{executor="local", le="300"}'
        values: '0+100x40'
      - series: 'celeriac_task_queue_wait_seconds_bucket{executor="local", le="600"}'
        values: '0+100x40'
      - series: 'celeriac_task_queue_wait_seconds_bucket{executor="local", le="+Inf"}'
        values: '0+100x40'
    alert_rule_test:
      - { alertname: CeleriacQueueWaitHigh, eval_time: 25m }

  - name: 'CeleriacNoFreeSlots fires: every slot is busy and operators wait'
    interval: 1m
    input_series:
      - series: 'celeriac_fleet_slots{instance="s1:8780", executor="local", state="free"}'
        values: '0x60'
      - series: 'celeriac_fleet_slots{instance="s1:8780", executor="local", state="busy"}'
        values: '8x60'
      - series: 'celeriac_queue_messages{instance="s1:8780", queue="celeriac.local"}'
        values: '4x60'
    alert_rule_test:
      - alertname: CeleriacNoFreeSlots
        eval_time: 40m
        exp_alerts:
          - exp_labels: { executor: local, severity: warning, state: free }
            exp_annotations:
              summary: All slots of executor local have been busy for half an hour while operators wait
              description: 'The fleet is full, or operators hang without a time limit.'
              runbook_url: docs/operations/runbooks/CeleriacNoFreeSlots.md

  - name: 'CeleriacNoFreeSlots is quiet: every slot is busy and nothing waits'
    interval: 1m
    input_series:
      - series: 'celeriac_fleet_slots{instance="s1:8780", executor="local", state="free"}'
        values: '0x60'
      - series: 'celeriac_fleet_slots{instance="s1:8780", executor="local", state="busy"}'
        values: '8x60'
      - series: 'celeriac_queue_messages{instance="s1:8780", queue="celeriac.local"}'
        values: '0x60'
    alert_rule_test:
      - { alertname: CeleriacNoFreeSlots, eval_time: 40m }

  - name: 'CeleriacNoFreeSlots is quiet: operators of another executor wait'
    interval: 1m
    input_series:
      - series: 'celeriac_fleet_slots{instance="s1:8780", executor="local", state="free"}'
        values: '0x60'
      - series: 'celeriac_fleet_slots{instance="s1:8780", executor="local", state="busy"}'
        values: '8x60'
      - series: 'celeriac_queue_messages{instance="s1:8780", queue="celeriac.dc"}'
        values: '4x60'
    alert_rule_test:
      - { alertname: CeleriacNoFreeSlots, eval_time: 40m }

  - name: 'CeleriacTaskFailureRatioHigh fires: every fourth operator fails'
    interval: 1m
    input_series:
      - series: 'celeriac_tasks_finished_total{instance="s1:8780", outcome="succeeded"}'
        values: '0+3x60'
      - series: 'celeriac_tasks_finished_total{instance="s1:8780", outcome="failed"}'
        values: '0+1x60'
    alert_rule_test:
      - alertname: CeleriacTaskFailureRatioHigh
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: '25% of the operators of the last 30 minutes failed'
              description: 'A data set, an algorithm or a machine is at fault. A single failing DAG that is submitted again and again does this too.'
              runbook_url: docs/operations/runbooks/CeleriacTaskFailureRatioHigh.md

  - name: 'CeleriacTaskFailureRatioHigh is quiet: every tenth fails'
    interval: 1m
    input_series:
      - series: 'celeriac_tasks_finished_total{instance="s1:8780", outcome="succeeded"}'
        values: '0+9x60'
      - series: 'celeriac_tasks_finished_total{instance="s1:8780", outcome="failed"}'
        values: '0+1x60'
    alert_rule_test:
      - { alertname: CeleriacTaskFailureRatioHigh, eval_time: 40m }

  - name: 'CeleriacTaskFailureRatioHigh is quiet: the only two operators of an idle night fail'
    interval: 1m
    input_series:
      - series: 'celeriac_tasks_finished_total{instance="s1:8780", outcome="succeeded"}'
        values: '0x60'
      - series: 'celeriac_tasks_finished_total{instance="s1:8780", outcome="failed"}'
        values: '0x10 1 2x40'
    alert_rule_test:
      - { alertname: CeleriacTaskFailureRatioHigh, eval_time: 25m }

  - name: 'CeleriacRetriesSurge fires: half of the attempts are tried again'
    interval: 1m
    input_series:
      - series: 'celeriac_tasks_finished_total{instance="s1:8780", outcome="succeeded"}'
        values: '0+1x60'
      - series: 'celeriac_task_retries_total{instance="s1:8780", reason="TASK_FAILED"}'
        values: '0+1x60'
    alert_rule_test:
      - alertname: CeleriacRetriesSurge
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: '50% of the attempts of the last 30 minutes failed and were retried'
              description: 'Runs still succeed, but the fleet does much of its work more than once.'
              runbook_url: docs/operations/runbooks/CeleriacRetriesSurge.md

  - name: 'CeleriacRetriesSurge is quiet: every tenth attempt is tried again'
    interval: 1m
    input_series:
      - series: 'celeriac_tasks_finished_total{instance="s1:8780", outcome="succeeded"}'
        values: '0+9x60'
      - series: 'celeriac_task_retries_total{instance="s1:8780", reason="TASK_FAILED"}'
        values: '0+1x60'
    alert_rule_test:
      - { alertname: CeleriacRetriesSurge, eval_time: 40m }

  - name: 'CeleriacRetriesSurge is quiet: nothing was ever tried again'
    interval: 1m
    input_series:
      - series: 'celeriac_tasks_finished_total{instance="s1:8780", outcome="succeeded"}'
        values: '0+9x60'
    alert_rule_test:
      - { alertname: CeleriacRetriesSurge, eval_time: 40m }

  - name: 'CeleriacPythonProcessesDying fires: one dies every minute'
    interval: 1m
    input_series:
      - series: 'celeriac_executor_process_restarts_total{instance="w1:8781", executor="local", reason="died"}'
        values: '0+1x30'
    alert_rule_test:
      - alertname: CeleriacPythonProcessesDying
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'w1:8781', severity: warning }
            exp_annotations:
              summary: 'Python processes of w1:8781 die or do not start'
              description: 'Memory ran out, a native library crashes, or the Python environment is broken: 15 in 15 minutes.'
              runbook_url: docs/operations/runbooks/CeleriacPythonProcessesDying.md

  - name: 'CeleriacPythonProcessesDying is quiet: they are replaced after their share of attempts'
    interval: 1m
    input_series:
      - series: 'celeriac_executor_process_restarts_total{instance="w1:8781", executor="local", reason="recycled"}'
        values: '0+1x30'
      - series: 'celeriac_executor_process_restarts_total{instance="w1:8781", executor="local", reason="died"}'
        values: '0x30'
    alert_rule_test:
      - { alertname: CeleriacPythonProcessesDying, eval_time: 20m }

  - name: 'CeleriacHistoryNotRecorded fires: no scheduler is subscribed to the events'
    interval: 1m
    input_series:
      - series: 'celeriac_history_subscribed{instance="s1:8780",source="event"}'
        values: '0x20'
      - series: 'celeriac_history_subscribed{instance="s1:8780",source="record"}'
        values: '1x20'
    alert_rule_test:
      - alertname: CeleriacHistoryNotRecorded
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, source: event }
            exp_annotations:
              summary: No scheduler reads the events of the task history
              description: Tasks still run, but the history misses them or shows old states.
              runbook_url: docs/operations/runbooks/CeleriacHistoryNotRecorded.md

  - name: 'CeleriacHistoryNotRecorded is quiet: one of two schedulers is subscribed'
    interval: 1m
    input_series:
      - series: 'celeriac_history_subscribed{instance="s1:8780",source="event"}'
        values: '0x20'
      - series: 'celeriac_history_subscribed{instance="s2:8780",source="event"}'
        values: '1x20'
    alert_rule_test:
      - { alertname: CeleriacHistoryNotRecorded, eval_time: 15m }

  - name: 'CeleriacSchedulesOverdue fires: what has been due for minutes is not fired by anybody'
    interval: 1m
    input_series:
      - series: 'celeriac_schedule_overdue_seconds{instance="s1:8780"}'
        values: '0 60+60x20'
      - series: 'celeriac_schedule_overdue_seconds{instance="s2:8780"}'
        values: '0 90+60x20'
    alert_rule_test:
      - alertname: CeleriacSchedulesOverdue
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: A schedule has been due for 10m 0s and was not fired
              description: 'No scheduler is firing schedules, or one schedule keeps failing. Missed times are run later, according to its catch-up policy.'
              runbook_url: docs/operations/runbooks/CeleriacSchedulesOverdue.md

  - name: 'CeleriacSchedulesOverdue is quiet: one scheduler has not looked for a while, the other has'
    interval: 1m
    input_series:
      - series: 'celeriac_schedule_overdue_seconds{instance="s1:8780"}'
        values: '900x20'
      - series: 'celeriac_schedule_overdue_seconds{instance="s2:8780"}'
        values: '0x20'
    alert_rule_test:
      - { alertname: CeleriacSchedulesOverdue, eval_time: 15m }

  # The time of these tests starts at 0: a day before is negative.
  - name: 'CeleriacRetentionStale fires: for a day no scheduler deleted what is old'
    interval: 1m
    input_series:
      - series: 'celeriac_retention_last_success_timestamp_seconds{instance="s1:8780"}'
        values: '-90000x30'
      - series: 'celeriac_retention_last_success_timestamp_seconds{instance="s2:8780"}'
        values: '0x30'
    alert_rule_test:
      - alertname: CeleriacRetentionStale
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The last complete retention pass was 1d 1h 20m 0s ago
              description: 'Files or old runs cannot be deleted. Work continues, but the disks are filling up.'
              runbook_url: docs/operations/runbooks/CeleriacRetentionStale.md

  - name: 'CeleriacRetentionStale is quiet: one scheduler has not read it yet, the other saw a pass within the day'
    interval: 1m
    input_series:
      - series: 'celeriac_retention_last_success_timestamp_seconds{instance="s1:8780"}'
        values: '-80000x30'
      - series: 'celeriac_retention_last_success_timestamp_seconds{instance="s2:8780"}'
        values: '0x30'
    alert_rule_test:
      - { alertname: CeleriacRetentionStale, eval_time: 30m }

  - name: 'CeleriacPlainTaskFailureRatioHigh fires: every second task of a queue fails'
    interval: 1m
    input_series:
      - series: 'celeriac_plain_tasks_finished_total{instance="w1:8781", queue="mail", outcome="failed"}'
        values: '0+2x60'
      - series: 'celeriac_plain_tasks_finished_total{instance="w1:8781", queue="mail", outcome="succeeded"}'
        values: '0+2x60'
    alert_rule_test:
      - alertname: CeleriacPlainTaskFailureRatioHigh
        eval_time: 45m
        exp_alerts:
          - exp_labels: { severity: warning, queue: mail, team: default }
            exp_annotations:
              summary: 50% of the tasks from mail of the last 30 minutes failed
              description: 'A service that they call is unreachable, or a caller is sending invalid arguments.'
              runbook_url: docs/operations/runbooks/CeleriacPlainTaskFailureRatioHigh.md

  - name: 'CeleriacPlainTaskFailureRatioHigh is quiet: one in ten fails'
    interval: 1m
    input_series:
      - series: 'celeriac_plain_tasks_finished_total{instance="w1:8781", queue="mail", outcome="failed"}'
        values: '0+2x60'
      - series: 'celeriac_plain_tasks_finished_total{instance="w1:8781", queue="mail", outcome="succeeded"}'
        values: '0+18x60'
    alert_rule_test:
      - { alertname: CeleriacPlainTaskFailureRatioHigh, eval_time: 45m }

  - name: 'CeleriacQueueWithoutConsumer is quiet: its workers are there, and their disk is full'
    interval: 1m
    input_series:
      - series: 'celeriac_queue_messages{queue="celeriac.local"}'
        values: '7x20'
      - series: 'celeriac_queue_consumers{queue="celeriac.local"}'
        values: '0x20'
      - series: 'celeriac_disk_full{instance="w1:8781"}'
        values: '1x20'
      - series: 'celeriac_worker_slots{instance="w1:8781", executor="local", state="free"}'
        values: '2x20'
      - series: 'celeriac_worker_slots{instance="w1:8781", executor="dc", state="free"}'
        values: '0x20'
    alert_rule_test:
      - { alertname: CeleriacQueueWithoutConsumer, eval_time: 10m }

  - name: 'CeleriacQueueWithoutConsumer fires: the worker with the full disk never served this queue'
    interval: 1m
    input_series:
      - series: 'celeriac_queue_messages{queue="celeriac.dc"}'
        values: '7x20'
      - series: 'celeriac_queue_consumers{queue="celeriac.dc"}'
        values: '0x20'
      - series: 'celeriac_disk_full{instance="w1:8781"}'
        values: '1x20'
      - series: 'celeriac_worker_slots{instance="w1:8781", executor="local", state="free"}'
        values: '2x20'
      - series: 'celeriac_worker_slots{instance="w1:8781", executor="dc", state="free"}'
        values: '0x20'
    alert_rule_test:
      - alertname: CeleriacQueueWithoutConsumer
        eval_time: 10m
        exp_alerts:
          - exp_labels: { queue: celeriac.dc, severity: critical }
            exp_annotations:
              summary: '7 messages in celeriac.dc and nobody consumes it'
              description: For an executor queue no worker serves that executor; for an event queue no scheduler serves that partition.
              runbook_url: docs/operations/runbooks/CeleriacQueueWithoutConsumer.md

  - name: 'CeleriacRunsFailing fires: all 5 runs of one team fail, while 280 of another succeed'
    interval: 1m
    input_series:
      - series: 'celeriac_team_runs_finished_total{team="risk", outcome="failed"}'
        values: '0 5x20'
      - series: 'celeriac_team_runs_finished_total{team="growth", outcome="succeeded"}'
        values: '0 280x20'
      - series: 'celeriac_team_runs_finished_total{team="risk", outcome="succeeded"}'
        values: '0x21'
    alert_rule_test:
      - alertname: CeleriacRunsFailing
        eval_time: 4m
        exp_alerts:
          - exp_labels: { team: risk, severity: warning }
            exp_annotations:
              summary: '100% of the runs of the team risk failed in the last 30 minutes'
              description: One failing operator fails its run, however many others succeed.
              runbook_url: docs/operations/runbooks/CeleriacRunsFailing.md

  - name: 'CeleriacRunsFailing is quiet: one run in ten fails'
    interval: 1m
    input_series:
      - series: 'celeriac_team_runs_finished_total{team="risk", outcome="failed"}'
        values: '0+1x40'
      - series: 'celeriac_team_runs_finished_total{team="risk", outcome="succeeded"}'
        values: '0+9x40'
    alert_rule_test:
      - { alertname: CeleriacRunsFailing, eval_time: 35m }

  - name: 'CeleriacRunsFailing is quiet: a single run fails'
    interval: 1m
    input_series:
      - series: 'celeriac_team_runs_finished_total{team="risk", outcome="failed"}'
        values: '0x10 1x20'
      - series: 'celeriac_team_runs_finished_total{team="risk", outcome="succeeded"}'
        values: '0x31'
    alert_rule_test:
      - { alertname: CeleriacRunsFailing, eval_time: 20m }

  - name: 'CeleriacScheduleFailing fires: one firing fails'
    interval: 1m
    input_series:
      - series: 'celeriac_schedule_firings_total{outcome="failed"}'
        values: '0x10 1x20'
    alert_rule_test:
      - alertname: CeleriacScheduleFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: A schedule could not start its run or task
              description: No run exists for that due time. celeriac schedules firings NAME gives the cause.
              runbook_url: docs/operations/runbooks/CeleriacScheduleFailing.md

  - name: 'CeleriacScheduleFailing is quiet: every firing starts'
    interval: 1m
    input_series:
      - series: 'celeriac_schedule_firings_total{outcome="failed"}'
        values: '0x30'
      - series: 'celeriac_schedule_firings_total{outcome="started"}'
        values: '0+1x30'
    alert_rule_test:
      - alertname: CeleriacScheduleFailing
        eval_time: 25m

  - name: 'CeleriacWorkWaitingLong fires: one operator never starts'
    interval: 1m
    input_series:
      - series: 'celeriac_oldest_waiting_seconds'
        values: '0+60x30'
    alert_rule_test:
      - alertname: CeleriacWorkWaitingLong
        eval_time: 22m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 'An operator has waited 22m 0s for a worker'
              description: Its upstream operators have finished, but it has not started. celeriac explain shows what it is waiting for.
              runbook_url: docs/operations/runbooks/CeleriacWorkWaitingLong.md

  - name: 'CeleriacWorkWaitingLong is quiet: a backlog moves'
    interval: 1m
    input_series:
      - series: 'celeriac_oldest_waiting_seconds'
        values: '0+60x17 120x10'
    alert_rule_test:
      - { alertname: CeleriacWorkWaitingLong, eval_time: 22m }

  - name: 'CeleriacAlgorithmLeaking fires: 200 MB stay with each attempt'
    interval: 1m
    input_series:
      - series: 'celeriac_executor_leaked_bytes{algorithm="algo_own"}'
        values: '0+200000000x5'
    alert_rule_test:
      - alertname: CeleriacAlgorithmLeaking
        eval_time: 3m
        exp_alerts:
          - exp_labels: { algorithm: algo_own, severity: warning }
            exp_annotations:
              summary: 'algo_own retains memory after its attempts'
              description: Python processes grow until they are replaced at CELERIAC_MAX_MEMORY_PER_CHILD_MIB.
              runbook_url: docs/operations/runbooks/CeleriacAlgorithmLeaking.md

  - name: 'CeleriacAlgorithmLeaking fires: processes outgrow their bound between two scrapes'
    interval: 1m
    input_series:
      - series: 'celeriac_executor_memory_renewals_total{algorithm="algo_own"}'
        values: '_ _ 3x5'
    alert_rule_test:
      - alertname: CeleriacAlgorithmLeaking
        eval_time: 3m
        exp_alerts:
          - exp_labels: { algorithm: algo_own, severity: warning }
            exp_annotations:
              summary: 'algo_own retains memory after its attempts'
              description: Python processes grow until they are replaced at CELERIAC_MAX_MEMORY_PER_CHILD_MIB.
              runbook_url: docs/operations/runbooks/CeleriacAlgorithmLeaking.md

  - name: 'CeleriacAlgorithmLeaking is quiet: a cache that has stopped growing, and renewals of long ago'
    interval: 1m
    input_series:
      - series: 'celeriac_executor_leaked_bytes{algorithm="algo_own"}'
        values: '100000000x90'
      - series: 'celeriac_executor_memory_renewals_total{algorithm="algo_own"}'
        values: '5x90'
    alert_rule_test:
      - { alertname: CeleriacAlgorithmLeaking, eval_time: 80m }

  - name: 'CeleriacNotificationsFailing fires: a receiver stays away'
    interval: 1m
    input_series:
      - series: 'celeriac_notification_oldest_pending_seconds'
        values: '0+60x30'
    alert_rule_test:
      - alertname: CeleriacNotificationsFailing
        eval_time: 22m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 'Notifications do not reach their receivers'
              description: Runs continue, but failures may go unnoticed.
              runbook_url: docs/operations/runbooks/CeleriacNotificationsFailing.md

  - name: 'CeleriacNotificationsFailing fires: one was given up'
    interval: 1m
    input_series:
      - series: 'celeriac_notification_attempts_total{outcome="failed"}'
        values: '0 1x10'
    alert_rule_test:
      - alertname: CeleriacNotificationsFailing
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 'Notifications do not reach their receivers'
              description: Runs continue, but failures may go unnoticed.
              runbook_url: docs/operations/runbooks/CeleriacNotificationsFailing.md

  - name: 'CeleriacNotificationsFailing is quiet: a receiver was away for ten minutes'
    interval: 1m
    input_series:
      - series: 'celeriac_notification_oldest_pending_seconds'
        values: '0+60x10 0x20'
      - series: 'celeriac_notification_attempts_total{outcome="failed"}'
        values: '0x30'
    alert_rule_test:
      - { alertname: CeleriacNotificationsFailing, eval_time: 22m }

  - name: 'CeleriacNoFreeSlots fires: the backlog waits in a pool, and the queue is empty'
    interval: 1m
    input_series:
      - series: 'celeriac_fleet_slots{executor="local", state="free"}'
        values: '0x40'
      - series: 'celeriac_fleet_slots{executor="local", state="busy"}'
        values: '4x40'
      - series: 'celeriac_pool_operators{pool="backfill", executor="local", state="waiting"}'
        values: '90x40'
    alert_rule_test:
      - alertname: CeleriacNoFreeSlots
        eval_time: 35m
        exp_alerts:
          - exp_labels: { executor: local, state: free, severity: warning }
            exp_annotations:
              summary: 'All slots of executor local have been busy for half an hour while operators wait'
              description: The fleet is full, or operators hang without a time limit.
              runbook_url: docs/operations/runbooks/CeleriacNoFreeSlots.md

  - name: 'CeleriacCallsOverdue fires: a call hangs'
    interval: 1m
    input_series:
      - series: 'celeriac_plain_tasks_overdue{instance="w1:8781", task="sync"}'
        values: '1x10'
    alert_rule_test:
      - alertname: CeleriacCallsOverdue
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, task: sync }
            exp_annotations:
              summary: Calls of sync run far longer than usual
              description: They may hang. Each one keeps a slot, and its key if the task has a limit.
              runbook_url: docs/operations/runbooks/CeleriacCallsOverdue.md

  - name: 'CeleriacCallsOverdue is quiet: a slow call ends'
    interval: 1m
    input_series:
      - series: 'celeriac_plain_tasks_overdue{instance="w1:8781", task="sync"}'
        values: '1x3 0x10'
    alert_rule_test:
      - { alertname: CeleriacCallsOverdue, eval_time: 6m }

  - name: 'CeleriacTaskBacklog fires: nobody consumes the queue'
    interval: 1m
    input_series:
      - series: 'celeriac_task_queue_messages{instance="w1:8781", queue="mail"}'
        values: '50x40'
      - series: 'celeriac_task_queue_consumers{instance="w1:8781", queue="mail"}'
        values: '0x40'
    alert_rule_test:
      - alertname: CeleriacTaskBacklog
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, queue: mail, team: default }
            exp_annotations:
              summary: Calls pile up in the task queue mail
              description: The queue is paused, has no worker, or gets calls faster than its workers finish them.
              runbook_url: docs/operations/runbooks/CeleriacTaskBacklog.md

  - name: 'CeleriacTaskBacklog fires: the oldest call stays old'
    interval: 1m
    input_series:
      - series: 'celeriac_task_queue_messages{instance="w1:8781", queue="mail"}'
        values: '50x40'
      - series: 'celeriac_task_queue_consumers{instance="w1:8781", queue="mail"}'
        values: '2x40'
      - series: 'celeriac_task_queue_oldest_age_seconds{instance="w1:8781", queue="mail"}'
        values: '400x40'
    alert_rule_test:
      - alertname: CeleriacTaskBacklog
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, queue: mail, team: default }
            exp_annotations:
              summary: Calls pile up in the task queue mail
              description: The queue is paused, has no worker, or gets calls faster than its workers finish them.
              runbook_url: docs/operations/runbooks/CeleriacTaskBacklog.md

  - name: 'CeleriacTaskBacklog fires: a queue without an age keeps growing'
    interval: 1m
    input_series:
      - series: 'celeriac_task_queue_messages{instance="w1:8781", queue="mail"}'
        values: '50+10x40'
      - series: 'celeriac_task_queue_consumers{instance="w1:8781", queue="mail"}'
        values: '2x40'
    alert_rule_test:
      - alertname: CeleriacTaskBacklog
        eval_time: 28m
        exp_alerts:
          - exp_labels: { severity: warning, queue: mail, team: default }
            exp_annotations:
              summary: Calls pile up in the task queue mail
              description: The queue is paused, has no worker, or gets calls faster than its workers finish them.
              runbook_url: docs/operations/runbooks/CeleriacTaskBacklog.md

  - name: 'CeleriacTaskBacklog is quiet: a long queue moves fast'
    interval: 1m
    input_series:
      - series: 'celeriac_task_queue_messages{instance="w1:8781", queue="mail"}'
        values: '500x40'
      - series: 'celeriac_task_queue_consumers{instance="w1:8781", queue="mail"}'
        values: '2x40'
      - series: 'celeriac_task_queue_oldest_age_seconds{instance="w1:8781", queue="mail"}'
        values: '3x40'
    alert_rule_test:
      - { alertname: CeleriacTaskBacklog, eval_time: 30m }

  - name: 'CeleriacTaskBacklog is quiet: a batch is worked off'
    interval: 1m
    input_series:
      - series: 'celeriac_task_queue_messages{instance="w1:8781", queue="mail"}'
        values: '900-20x40'
      - series: 'celeriac_task_queue_consumers{instance="w1:8781", queue="mail"}'
        values: '2x40'
    alert_rule_test:
      - { alertname: CeleriacTaskBacklog, eval_time: 30m }

  - name: 'CeleriacTaskBacklog is quiet: an empty queue is scaled to zero'
    interval: 1m
    input_series:
      - series: 'celeriac_task_queue_messages{instance="w1:8781", queue="mail"}'
        values: '0x40'
      - series: 'celeriac_task_queue_consumers{instance="w1:8781", queue="mail"}'
        values: '0x40'
    alert_rule_test:
      - { alertname: CeleriacTaskBacklog, eval_time: 30m }

  - name: 'CeleriacWorkWaitingLong fires: it names the team'
    interval: 1m
    input_series:
      - series: 'celeriac_team_oldest_waiting_seconds{team="risk"}'
        values: '0+60x40'
    alert_rule_test:
      - alertname: CeleriacWorkWaitingLong
        eval_time: 30m
        exp_alerts:
          - exp_labels: { team: risk, severity: warning }
            exp_annotations:
              summary: 'An operator has waited 30m 0s for a worker'
              description: Its upstream operators have finished, but it has not started. celeriac explain shows what it is waiting for.
              runbook_url: docs/operations/runbooks/CeleriacWorkWaitingLong.md
