# Unit tests of the group celeriac-engine in alerts.rules.yml: promtool test rules deploy/prometheus/tests/*.test.yml
rule_files: [../recording.rules.yml, ../alerts.rules.yml]
evaluation_interval: 1m

tests:
  - name: 'CeleriacSchedulerLagging fires: events wait for half a minute'
    interval: 1m
    input_series:
      - series: 'celeriac_scheduler_lag_seconds{instance="s1:8780"}'
        values: '0 30x20'
    alert_rule_test:
      - alertname: CeleriacSchedulerLagging
        eval_time: 10m
        exp_alerts:
          - exp_labels: { instance: 's1:8780', severity: warning }
            exp_annotations:
              summary: 's1:8780 is 30s behind with its events'
              description: 'Results arrive faster than they are committed, or commits do not get through.'
              runbook_url: docs/operations/runbooks/CeleriacSchedulerLagging.md

  - name: 'CeleriacSchedulerLagging is quiet: a burst is worked off'
    interval: 1m
    input_series:
      - series: 'celeriac_scheduler_lag_seconds{instance="s1:8780"}'
        values: '0 30 30 8 0x20'
    alert_rule_test:
      - { alertname: CeleriacSchedulerLagging, eval_time: 10m }

  - name: 'CeleriacOutboxStuck fires: operators are ready and none is published'
    interval: 1m
    input_series:
      - series: 'celeriac_outbox_pending{instance="s1:8780"}'
        values: '0 12x20'
      - series: 'celeriac_tasks_published_total{instance="s1:8780", executor="local"}'
        values: '5x20'
    alert_rule_test:
      - alertname: CeleriacOutboxStuck
        eval_time: 10m
        exp_alerts:
          - exp_labels: { instance: 's1:8780', severity: critical }
            exp_annotations:
              summary: 's1:8780 has 12 ready operators and publishes none'
              description: The broker is not accepting messages from this scheduler. The operators are kept in the database and published when it recovers.
              runbook_url: docs/operations/runbooks/CeleriacOutboxStuck.md

  - name: 'CeleriacOutboxStuck is quiet: a wide run keeps the outbox filled while it is published'
    interval: 1m
    input_series:
      - series: 'celeriac_outbox_pending{instance="s1:8780"}'
        values: '12x20'
      - series: 'celeriac_tasks_published_total{instance="s1:8780", executor="local"}'
        values: '0+100x20'
    alert_rule_test:
      - { alertname: CeleriacOutboxStuck, eval_time: 10m }

  - name: 'CeleriacIllegalTransition fires: the first such event of a new scheduler'
    interval: 1m
    input_series:
      - series: 'celeriac_engine_events_total{instance="s1:8780", event="started", disposition="illegal"}'
        values: '_x10 1x20'
    alert_rule_test:
      - alertname: CeleriacIllegalTransition
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The engine refused 1 event(s) that the state machine forbids
              description: The cause is a bug in Celeriac or an unknown sender. The events did not change the run.
              runbook_url: docs/operations/runbooks/CeleriacIllegalTransition.md

  - name: 'CeleriacIllegalTransition is quiet: it was longer than an hour ago'
    interval: 1m
    input_series:
      - series: 'celeriac_engine_events_total{instance="s1:8780", event="started", disposition="illegal"}'
        values: '1x120'
    alert_rule_test:
      - { alertname: CeleriacIllegalTransition, eval_time: 100m }

  - name: 'CeleriacIllegalTransition is quiet: duplicates are ignored'
    interval: 1m
    input_series:
      - series: 'celeriac_engine_events_total{instance="s1:8780", event="started", disposition="ignored"}'
        values: '0+5x20'
    alert_rule_test:
      - { alertname: CeleriacIllegalTransition, eval_time: 15m }

  - name: 'CeleriacDeadLetterNotEmpty fires: a malformed message was parked'
    interval: 1m
    input_series:
      - series: 'celeriac_queue_messages{instance="s1:8780", queue="celeriac.dead-letter"}'
        values: '0 1x20'
    alert_rule_test:
      - alertname: CeleriacDeadLetterNotEmpty
        eval_time: 5m
        exp_alerts:
          - exp_labels: { queue: celeriac.dead-letter, severity: warning }
            exp_annotations:
              summary: '1 malformed message(s) are parked in celeriac.dead-letter'
              description: A client is sending malformed messages. Their headers name the original queue and the problem.
              runbook_url: docs/operations/runbooks/CeleriacDeadLetterNotEmpty.md

  - name: 'CeleriacDeadLetterNotEmpty is quiet: other queues have messages'
    interval: 1m
    input_series:
      - series: 'celeriac_queue_messages{instance="s1:8780", queue="celeriac.dead-letter"}'
        values: '0x20'
      - series: 'celeriac_queue_messages{instance="s1:8780", queue="celeriac.local"}'
        values: '9x20'
    alert_rule_test:
      - { alertname: CeleriacDeadLetterNotEmpty, eval_time: 5m }

  - name: 'CeleriacRunSetAside fires: a run cannot be loaded, though it is tried again and again'
    interval: 1m
    input_series:
      - series: 'celeriac_scheduler_runs_set_aside{instance="s1:8780"}'
        values: '0 1 0 1 1 0 1 0 1 1 0 1'
    alert_rule_test:
      - alertname: CeleriacRunSetAside
        eval_time: 10m
        exp_alerts:
          - exp_labels: { instance: 's1:8780', severity: warning }
            exp_annotations:
              summary: 's1:8780 has set 1 run(s) aside'
              description: 'Their rows in the database are damaged or refused. They are stalled until you fix them; other runs continue.'
              runbook_url: docs/operations/runbooks/CeleriacRunSetAside.md

  - name: 'CeleriacRunSetAside is quiet: the next try went well'
    interval: 1m
    input_series:
      - series: 'celeriac_scheduler_runs_set_aside{instance="s1:8780"}'
        values: '0 1 0x20'
    alert_rule_test:
      - { alertname: CeleriacRunSetAside, eval_time: 4m }
      - { alertname: CeleriacRunSetAside, eval_time: 10m }

  - name: 'CeleriacMessagesLost fires: a queue was purged'
    interval: 1m
    input_series:
      - series: 'celeriac_scheduler_messages_lost_total'
        values: '0 0 4x30'
    alert_rule_test:
      - alertname: CeleriacMessagesLost
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 'Operator messages were lost and have been resent'
              description: Neither a queue nor a worker had them. The runs continue; find out what removed the messages.
              runbook_url: docs/operations/runbooks/CeleriacMessagesLost.md

  - name: 'CeleriacMessagesLost is quiet: that was long ago'
    interval: 1m
    input_series:
      - series: 'celeriac_scheduler_messages_lost_total'
        values: '0 0 4x30'
    alert_rule_test:
      - { alertname: CeleriacMessagesLost, eval_time: 25m }
