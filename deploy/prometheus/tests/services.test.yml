# Unit tests of the group celeriac-services in alerts.rules.yml: promtool test rules deploy/prometheus/tests/*.test.yml
rule_files: [../recording.rules.yml, ../alerts.rules.yml]
evaluation_interval: 1m
# promtool would otherwise choose an order, and an alert could see a recorded series one interval late.
group_eval_order: [celeriac-state, celeriac-services]

tests:
  - name: 'CeleriacNoSchedulerReady fires: the only scheduler stops'
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", instance="s1:8780", state="open"}'
        values: '1 stale'
    alert_rule_test:
      - alertname: CeleriacNoSchedulerReady
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No scheduler is running, or none can be scraped
              description: Runs are stalled and the API is down. Accepted work is kept and resumes when a scheduler is back.
              runbook_url: docs/operations/runbooks/CeleriacNoSchedulerReady.md

  - name: 'CeleriacNoSchedulerReady fires: no scheduler is there at all'
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-worker", instance="w1:8781", state="open"}'
        values: '1x20'
    alert_rule_test:
      - alertname: CeleriacNoSchedulerReady
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No scheduler is running, or none can be scraped
              description: Runs are stalled and the API is down. Accepted work is kept and resumes when a scheduler is back.
              runbook_url: docs/operations/runbooks/CeleriacNoSchedulerReady.md

  - name: 'CeleriacNoSchedulerReady is quiet: one of two schedulers is connected'
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", instance="s1:8780", state="open"}'
        values: '0x20'
      - series: 'celeriac_broker_state{job="celeriac-scheduler", instance="s2:8780", state="open"}'
        values: '1x20'
    alert_rule_test:
      - { alertname: CeleriacNoSchedulerReady, eval_time: 5m }

  - name: 'CeleriacTargetDown fires: a worker does not answer'
    interval: 1m
    input_series:
      - series: 'up{job="celeriac-worker", instance="w1:8781"}'
        values: '1 0x20'
      - series: 'up{job="celeriac-worker", instance="w2:8781"}'
        values: '1x20'
    alert_rule_test:
      - alertname: CeleriacTargetDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: { instance: 'w1:8781', job: celeriac-worker, severity: warning }
            exp_annotations:
              summary: 'celeriac-worker on w1:8781 cannot be scraped'
              description: 'The process is down, hangs, or rejects the token. Other instances, if any, take over its work.'
              runbook_url: docs/operations/runbooks/CeleriacTargetDown.md

  - name: 'CeleriacTargetDown is quiet: a scrape is missed now and then'
    interval: 1m
    input_series:
      - series: 'up{job="celeriac-worker", instance="w1:8781"}'
        values: '1 0 1 1 0 1 1 0 1 1 0 1'
    alert_rule_test:
      - { alertname: CeleriacTargetDown, eval_time: 4m }

  - name: 'CeleriacPartitionWithoutOwner fires: two schedulers are up and neither owns partition 3'
    interval: 1m
    input_series:
      - series: 'celeriac_scheduler_is_leader{instance="s1:8780", partition="3"}'
        values: '1 0x20'
      - series: 'celeriac_scheduler_is_leader{instance="s2:8780", partition="3"}'
        values: '0x20'
      - series: 'celeriac_scheduler_is_leader{instance="s1:8780", partition="4"}'
        values: '1x20'
      - series: 'celeriac_scheduler_is_leader{instance="s2:8780", partition="4"}'
        values: '0x20'
    alert_rule_test:
      - alertname: CeleriacPartitionWithoutOwner
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: '1 partition(s) have no owner'
              description: 'Their runs are stalled, although at least one scheduler is up.'
              runbook_url: docs/operations/runbooks/CeleriacPartitionWithoutOwner.md

  - name: 'CeleriacPartitionWithoutOwner is quiet: a partition moves from one scheduler to the other'
    interval: 1m
    input_series:
      - series: 'celeriac_scheduler_is_leader{instance="s1:8780", partition="3"}'
        values: '1 1 0x20'
      - series: 'celeriac_scheduler_is_leader{instance="s2:8780", partition="3"}'
        values: '0 0 0 1x20'
    alert_rule_test:
      - { alertname: CeleriacPartitionWithoutOwner, eval_time: 5m }

  - name: 'CeleriacNoWorker fires: the last worker left while an operator waits'
    interval: 1m
    input_series:
      - series: 'celeriac_operator_demand{instance="s1:8780", partition="0", executor="local", resource_class="any", state="waiting"}'
        values: '1x20'
      - series: 'celeriac_workers{instance="s1:8780", state="alive"}'
        values: '1 0x20'
    alert_rule_test:
      - alertname: CeleriacNoWorker
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, state: alive }
            exp_annotations:
              summary: Operators are waiting, and no worker is alive
              description: Schedulers receive no worker heartbeats. Operators wait in their queues; predictions are refused with 503.
              runbook_url: docs/operations/runbooks/CeleriacNoWorker.md

  - name: 'CeleriacNoWorker is quiet: a scheduler that has just started has heard of none yet'
    interval: 1m
    input_series:
      - series: 'celeriac_operator_demand{instance="s1:8780", partition="0", executor="local", resource_class="any", state="waiting"}'
        values: '1x20'
      - series: 'celeriac_workers{instance="s1:8780", state="alive"}'
        values: '0x20'
      - series: 'celeriac_workers{instance="s2:8780", state="alive"}'
        values: '3x20'
    alert_rule_test:
      - { alertname: CeleriacNoWorker, eval_time: 5m }

  - name: 'CeleriacWorkerLost fires: a worker fell silent'
    interval: 1m
    input_series:
      - series: 'celeriac_worker_lost{instance="s1:8780", worker="w1"}'
        values: '_ 1x20'
    alert_rule_test:
      - alertname: CeleriacWorkerLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, worker: w1 }
            exp_annotations:
              summary: 'The worker w1 stopped sending heartbeats without shutting down'
              description: 'The worker was killed, is disconnected or hangs. RabbitMQ redelivers its messages to other workers. The alert clears after 10 minutes.'
              runbook_url: docs/operations/runbooks/CeleriacWorkerLost.md

  - name: 'CeleriacWorkerLost is quiet: all are alive'
    interval: 1m
    input_series:
      - series: 'celeriac_workers{instance="s1:8780", state="lost"}'
        values: '0x20'
      - series: 'celeriac_workers{instance="s1:8780", state="alive"}'
        values: '3x20'
    alert_rule_test:
      - { alertname: CeleriacWorkerLost, eval_time: 5m }

  - name: 'CeleriacLeasesExpiring fires: a worker falls silent every twenty minutes'
    interval: 1m
    input_series:
      - series: 'celeriac_scheduler_leases_expired_total{instance="s1:8780"}'
        values: '0x10 2x20 5x20 6x30'
      - series: 'celeriac_scheduler_leases_expired_total{instance="s2:8780"}'
        values: '0x80'
    alert_rule_test:
      - alertname: CeleriacLeasesExpiring
        eval_time: 60m
        exp_alerts:
          - exp_labels: { instance: 's1:8780', severity: warning }
            exp_annotations:
              summary: 's1:8780 found expired leases on 3 occasions within an hour'
              description: 'Workers repeatedly die or pause for several seconds. Long operators restart each time, and fail after the sixth loss.'
              runbook_url: docs/operations/runbooks/CeleriacLeasesExpiring.md

  - name: 'CeleriacLeasesExpiring is quiet: one worker died with all that it ran'
    interval: 1m
    input_series:
      - series: 'celeriac_scheduler_leases_expired_total{instance="s1:8780"}'
        values: '0x10 16x60'
    alert_rule_test:
      - { alertname: CeleriacLeasesExpiring, eval_time: 30m }

  - name: 'CeleriacClockSet fires: a clock was set back by an hour'
    interval: 1m
    input_series:
      - series: 'celeriac_clock_offset_seconds{job="celeriac-worker", instance="w1:8781"}'
        values: '0x5 -3594+6x30'
    alert_rule_test:
      - alertname: CeleriacClockSet
        eval_time: 15m
        exp_alerts:
          - exp_labels: { job: celeriac-worker, instance: 'w1:8781', severity: warning }
            exp_annotations:
              summary: 'The clock of w1:8781 jumped by 59m 0s or more'
              description: 'Time limits and retries keep using the old time and converge on the new one by six minutes per hour. Schedules use the new time.'
              runbook_url: docs/operations/runbooks/CeleriacClockSet.md

  - name: 'CeleriacClockSet is quiet: a clock was corrected by some seconds'
    interval: 1m
    input_series:
      - series: 'celeriac_clock_offset_seconds{job="celeriac-worker", instance="w1:8781"}'
        values: '0x5 20 14 8 2 0x30'
    alert_rule_test:
      - { alertname: CeleriacClockSet, eval_time: 15m }

  - name: 'CeleriacWorkerMemoryHigh fires: the processes of a worker grow'
    interval: 1m
    input_series:
      - series: 'celeriac_worker_memory_bytes{instance="w1:8781"}'
        values: '100 900x10'
      - series: 'celeriac_worker_memory_limit_bytes{instance="w1:8781"}'
        values: '1000x11'
    alert_rule_test:
      - alertname: CeleriacWorkerMemoryHigh
        eval_time: 4m
        exp_alerts:
          - exp_labels: { instance: 'w1:8781', severity: warning }
            exp_annotations:
              summary: 'w1:8781 and its processes use 90% of their memory'
              description: At the limit the kernel kills a process, and its operator fails.
              runbook_url: docs/operations/runbooks/CeleriacWorkerMemoryHigh.md

  - name: 'CeleriacWorkerMemoryHigh is quiet: a short peak'
    interval: 1m
    input_series:
      - series: 'celeriac_worker_memory_bytes{instance="w1:8781"}'
        values: '100 100 950 950 100'
      - series: 'celeriac_worker_memory_limit_bytes{instance="w1:8781"}'
        values: '1000x11'
    alert_rule_test:
      - { alertname: CeleriacWorkerMemoryHigh, eval_time: 3m }

  - name: 'CeleriacDiskFull fires: a worker has paused'
    interval: 1m
    input_series:
      - series: 'celeriac_disk_full{instance="w1:8781"}'
        values: '0 1x5'
    alert_rule_test:
      - alertname: CeleriacDiskFull
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 'The artifact disk is full for 1 process(es), such as w1:8781'
              description: Workers stop taking operators and schedulers refuse new work. Both resume automatically when space is freed.
              runbook_url: docs/operations/runbooks/CeleriacDiskFull.md

  - name: 'CeleriacDiskFull is quiet: space was freed at once'
    interval: 1m
    input_series:
      - series: 'celeriac_disk_full{instance="w1:8781"}'
        values: '0 1 0x5'
    alert_rule_test:
      - { alertname: CeleriacDiskFull, eval_time: 2m }

  - name: 'CeleriacDiskFilling fires: three hours are left'
    interval: 1m
    input_series:
      - series: 'celeriac_disk_free_bytes{instance="w1:8781"}'
        values: '18000-100x90'
      - series: 'celeriac_disk_min_free_bytes{instance="w1:8781"}'
        values: '100x90'
      - series: 'celeriac_disk_full{instance="w1:8781"}'
        values: '0x90'
    alert_rule_test:
      - alertname: CeleriacDiskFilling
        eval_time: 35m
        exp_alerts:
          - exp_labels: { instance: 'w1:8781', severity: warning }
            exp_annotations:
              summary: 'The artifact disk on w1:8781 will be full within four hours'
              description: The estimate is based on the last hour. Work stops when the disk is full.
              runbook_url: docs/operations/runbooks/CeleriacDiskFilling.md

  - name: 'CeleriacDiskFilling is quiet: days are left'
    interval: 1m
    input_series:
      - series: 'celeriac_disk_free_bytes{instance="w1:8781"}'
        values: '18000-1x90'
      - series: 'celeriac_disk_min_free_bytes{instance="w1:8781"}'
        values: '100x90'
      - series: 'celeriac_disk_full{instance="w1:8781"}'
        values: '0x90'
    alert_rule_test:
      - { alertname: CeleriacDiskFilling, eval_time: 80m }

  - name: 'CeleriacWorkerNotReady fires: a queue stays without its consumer'
    interval: 1m
    input_series:
      - series: 'celeriac_worker_ready{instance="w1:8781", check="tasks"}'
        values: '0x20'
      - series: 'celeriac_worker_ready{instance="w1:8781", check="worker"}'
        values: '1x20'
      - series: 'celeriac_worker_ready{instance="w1:8781", check="broker"}'
        values: '1x20'
    alert_rule_test:
      - alertname: CeleriacWorkerNotReady
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, instance: 'w1:8781', check: tasks }
            exp_annotations:
              summary: The worker on w1:8781 fails its check tasks
              description: It is alive, but does not take all of its work. Its /readyz gives the reason.
              runbook_url: docs/operations/runbooks/CeleriacWorkerNotReady.md

  - name: 'CeleriacWorkerNotReady is quiet: the worker is draining'
    interval: 1m
    input_series:
      - series: 'celeriac_worker_ready{instance="w1:8781", check="tasks"}'
        values: '0x20'
      - series: 'celeriac_worker_ready{instance="w1:8781", check="worker"}'
        values: '0x20'
    alert_rule_test:
      - { alertname: CeleriacWorkerNotReady, eval_time: 10m }

  - name: 'CeleriacWorkerNotReady is quiet: the consumer comes back'
    interval: 1m
    input_series:
      - series: 'celeriac_worker_ready{instance="w1:8781", check="tasks"}'
        values: '0x3 1x20'
    alert_rule_test:
      - { alertname: CeleriacWorkerNotReady, eval_time: 6m }

  - name: 'CeleriacNoFittingWorker fires: the only worker with a connection stops'
    interval: 1m
    input_series:
      - series: 'celeriac_operators_without_worker{team="risk", executor="local", needs="connection:shop"}'
        values: '_ 2x9'
    alert_rule_test:
      - alertname: CeleriacNoFittingWorker
        eval_time: 4m
        exp_alerts:
          - exp_labels: { team: risk, executor: local, needs: 'connection:shop', severity: warning }
            exp_annotations:
              summary: '2 operator(s) of the team risk need connection:shop, which no live local worker offers'
              description: They wait until such a worker starts. celeriac attention names their DAGs.
              runbook_url: docs/operations/runbooks/CeleriacNoFittingWorker.md

  - name: 'CeleriacNoFittingWorker is quiet: that worker restarts'
    interval: 1m
    input_series:
      - series: 'celeriac_operators_without_worker{team="risk", executor="local", needs="connection:shop"}'
        values: '_ 2 2 stale'
    alert_rule_test:
      - { alertname: CeleriacNoFittingWorker, eval_time: 2m }

  - name: 'CeleriacWorkerSetAside fires: a worker is on trial after its first term'
    interval: 1m
    input_series:
      - series: 'celeriac_worker_set_aside{worker="w1"}'
        values: '_ 1 1 stale'
    alert_rule_test:
      - alertname: CeleriacWorkerSetAside
        eval_time: 5m
        exp_alerts:
          - exp_labels: { worker: w1, severity: warning }
            exp_annotations:
              summary: 'The worker w1 was set aside, because it fails operators that others complete'
              description: Other workers take its work, and it is tried again later. Repair its host, or pause it.
              runbook_url: docs/operations/runbooks/CeleriacWorkerSetAside.md

  - name: 'CeleriacWorkerSetAside is quiet: the worker has passed its trial'
    interval: 1m
    input_series:
      - series: 'celeriac_worker_set_aside{worker="w1"}'
        values: '_ 1 1 stale'
    alert_rule_test:
      - { alertname: CeleriacWorkerSetAside, eval_time: 15m }
