# Unit tests of the group celeriac-dependencies in alerts.rules.yml: promtool test rules deploy/prometheus/tests/*.test.yml
rule_files: [../recording.rules.yml, ../alerts.rules.yml]
evaluation_interval: 1m

tests:
  - name: 'CeleriacBrokerDisconnected fires: a worker cannot connect while the others can'
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-worker", instance="w1:8781", state="open"}'
        values: '1 0x20'
      - series: 'celeriac_broker_state{job="celeriac-worker", instance="w2:8781", state="open"}'
        values: '1x20'
    alert_rule_test:
      - alertname: CeleriacBrokerDisconnected
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 'RabbitMQ is unreachable or blocked for 1 process(es), such as w1:8781'
              description: "Unreachable, or blocked by RabbitMQ's memory or disk alarm. Work in flight is kept and answered after the reconnect."
              runbook_url: docs/operations/runbooks/CeleriacBrokerDisconnected.md

  - name: 'CeleriacBrokerDisconnected is quiet: a connection comes back within a minute'
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-worker", instance="w1:8781", state="open"}'
        values: '1 0 1x20'
    alert_rule_test:
      - { alertname: CeleriacBrokerDisconnected, eval_time: 5m }

  - name: 'CeleriacBrokerReconnecting fires: a connection is lost every other minute'
    interval: 1m
    input_series:
      - series: 'celeriac_broker_reconnects_total{job="celeriac-worker", instance="w1:8781"}'
        values: '0 0 1 1 2 2 3 3 4 4 5 5 6 6 7 7'
    alert_rule_test:
      - alertname: CeleriacBrokerReconnecting
        eval_time: 15m
        exp_alerts:
          - exp_labels: { instance: 'w1:8781', job: celeriac-worker, severity: warning }
            exp_annotations:
              summary: 'w1:8781 (celeriac-worker) lost its connection to RabbitMQ 7 times in 15 minutes'
              description: Each disconnect redelivers unacknowledged tasks. Too many can exhaust the delivery limit of a long task.
              runbook_url: docs/operations/runbooks/CeleriacBrokerReconnecting.md

  - name: 'CeleriacBrokerReconnecting is quiet: RabbitMQ was restarted once'
    interval: 1m
    input_series:
      - series: 'celeriac_broker_reconnects_total{job="celeriac-worker", instance="w1:8781"}'
        values: '0x5 1x20'
    alert_rule_test:
      - { alertname: CeleriacBrokerReconnecting, eval_time: 15m }

  - name: 'CeleriacBrokerSlow fires: a tenth of the confirms takes longer than a second'
    interval: 1m
    input_series:
      - series: 'celeriac_publish_confirm_duration_seconds_bucket{job="celeriac-scheduler", instance="s1:8780", le="1"}'
        values: '0+90x40'
      - series: 'celeriac_publish_confirm_duration_seconds_bucket{job="celeriac-scheduler", instance="s1:8780", le="2.5"}'
        values: '0+100x40'
      - series: 'celeriac_publish_confirm_duration_seconds_bucket{job="celeriac-scheduler", instance="s1:8780", le="+Inf"}'
        values: '0+100x40'
    alert_rule_test:
      - alertname: CeleriacBrokerSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: celeriac-scheduler, severity: warning }
            exp_annotations:
              summary: RabbitMQ takes 1.75s to confirm what celeriac-scheduler publishes
              description: Its disk is slow or it lacks memory. Every operator waits twice for such a confirm.
              runbook_url: docs/operations/runbooks/CeleriacBrokerSlow.md

  - name: 'CeleriacBrokerSlow is quiet: all come within a second'
    interval: 1m
    input_series:
      - series: 'celeriac_publish_confirm_duration_seconds_bucket{job="celeriac-scheduler", instance="s1:8780", le="1"}'
        values: '0+100x40'
      - series: 'celeriac_publish_confirm_duration_seconds_bucket{job="celeriac-scheduler", instance="s1:8780", le="2.5"}'
        values: '0+100x40'
      - series: 'celeriac_publish_confirm_duration_seconds_bucket{job="celeriac-scheduler", instance="s1:8780", le="+Inf"}'
        values: '0+100x40'
    alert_rule_test:
      - { alertname: CeleriacBrokerSlow, eval_time: 20m }

  - name: 'CeleriacDatabaseUnavailable fires: a scheduler is up and cannot read its runs'
    interval: 1m
    input_series:
      - series: 'up{job="celeriac-scheduler", instance="s1:8780"}'
        values: '1x20'
      - series: 'celeriac_dag_runs{instance="s1:8780", state="running"}'
        values: '3 3 stale'
    alert_rule_test:
      - alertname: CeleriacDatabaseUnavailable
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No scheduler can reach PostgreSQL
              description: Runs are stalled, and their results wait in the event queues. Tokens can predict for an hour; the rest of the API returns 503.
              runbook_url: docs/operations/runbooks/CeleriacDatabaseUnavailable.md

  - name: 'CeleriacDatabaseUnavailable is quiet: there are no unfinished runs'
    interval: 1m
    input_series:
      - series: 'up{job="celeriac-scheduler", instance="s1:8780"}'
        values: '1x20'
      - series: 'celeriac_dag_runs{instance="s1:8780", state="running"}'
        values: '0x20'
    alert_rule_test:
      - { alertname: CeleriacDatabaseUnavailable, eval_time: 5m }

  - name: 'CeleriacDatabaseUnavailable is quiet: no scheduler is up: another alert says so'
    interval: 1m
    input_series:
      - series: 'up{job="celeriac-scheduler", instance="s1:8780"}'
        values: '0x20'
    alert_rule_test:
      - { alertname: CeleriacDatabaseUnavailable, eval_time: 5m }

  - name: 'CeleriacDatabaseErrors fires: an operation fails every minute'
    interval: 1m
    input_series:
      - series: 'celeriac_store_errors_total{instance="s1:8780"}'
        values: '0+1x30'
    alert_rule_test:
      - alertname: CeleriacDatabaseErrors
        eval_time: 15m
        exp_alerts:
          - exp_labels: { instance: 's1:8780', severity: warning }
            exp_annotations:
              summary: '10 database operations of s1:8780 failed in 10 minutes'
              description: 'Connections are refused or cut, or statements run into an outage. The engine retries them; users of the API see 503.'
              runbook_url: docs/operations/runbooks/CeleriacDatabaseErrors.md

  - name: 'CeleriacDatabaseErrors is quiet: a failover cost two of them'
    interval: 1m
    input_series:
      - series: 'celeriac_store_errors_total{instance="s1:8780"}'
        values: '0x5 2x30'
      - series: 'celeriac_store_operation_duration_seconds_count{instance="s1:8780", operation="findRun", outcome="ok"}'
        values: '0+50x30'
    alert_rule_test:
      - { alertname: CeleriacDatabaseErrors, eval_time: 15m }

  - name: 'CeleriacDatabaseSlow fires: a tenth of the commits takes longer than half a second'
    interval: 1m
    input_series:
      - series: 'celeriac_store_operation_duration_seconds_bucket{operation="commitBatch", le="0.5"}'
        values: '0+90x40'
      - series: 'celeriac_store_operation_duration_seconds_bucket{operation="commitBatch", le="2.5"}'
        values: '0+100x40'
      - series: 'celeriac_store_operation_duration_seconds_bucket{operation="commitBatch", le="+Inf"}'
        values: '0+100x40'
    alert_rule_test:
      - alertname: CeleriacDatabaseSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: { operation: commitBatch, severity: warning }
            exp_annotations:
              summary: One in twenty commits of the engine takes longer than 1.5s
              description: PostgreSQL is slow at writing. Every change of every run waits for such a commit.
              runbook_url: docs/operations/runbooks/CeleriacDatabaseSlow.md

  - name: 'CeleriacDatabaseSlow is quiet: lists take long, commits do not'
    interval: 1m
    input_series:
      - series: 'celeriac_store_operation_duration_seconds_bucket{operation="commitBatch", le="0.5"}'
        values: '0+100x40'
      - series: 'celeriac_store_operation_duration_seconds_bucket{operation="commitBatch", le="2.5"}'
        values: '0+100x40'
      - series: 'celeriac_store_operation_duration_seconds_bucket{operation="commitBatch", le="+Inf"}'
        values: '0+100x40'
      - series: 'celeriac_store_operation_duration_seconds_bucket{operation="listRuns", le="0.5"}'
        values: '0+10x40'
      - series: 'celeriac_store_operation_duration_seconds_bucket{operation="listRuns", le="2.5"}'
        values: '0+100x40'
      - series: 'celeriac_store_operation_duration_seconds_bucket{operation="listRuns", le="+Inf"}'
        values: '0+100x40'
    alert_rule_test:
      - { alertname: CeleriacDatabaseSlow, eval_time: 20m }

  - name: 'CeleriacArtifactStoreUnreachable fires: the credentials of one worker expired'
    interval: 1m
    input_series:
      - series: 'celeriac_artifact_store_up{job="celeriac-worker", instance="w1:8781"}'
        values: '1 0x20'
      - series: 'celeriac_artifact_store_up{job="celeriac-worker", instance="w2:8781"}'
        values: '1x20'
    alert_rule_test:
      - alertname: CeleriacArtifactStoreUnreachable
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 'The object store is unreachable for 1 process(es), such as w1:8781'
              description: The store is unreachable or refuses the credentials. Operators wait, and continue when it is back.
              runbook_url: docs/operations/runbooks/CeleriacArtifactStoreUnreachable.md

  - name: 'CeleriacArtifactStoreUnreachable is quiet: the store restarted within a minute'
    interval: 1m
    input_series:
      - series: 'celeriac_artifact_store_up{job="celeriac-worker", instance="w1:8781"}'
        values: '1 1 0 1 0 1x20'
    alert_rule_test:
      - { alertname: CeleriacArtifactStoreUnreachable, eval_time: 4m }

  - name: 'CeleriacQueueWithoutConsumer is quiet: the workers have paused because the object store is unreachable'
    interval: 1m
    input_series:
      - series: 'celeriac_queue_messages{instance="s1:8780", queue="celeriac.local"}'
        values: '5x20'
      - series: 'celeriac_queue_consumers{instance="s1:8780", queue="celeriac.local"}'
        values: '0x20'
      - series: 'celeriac_worker_slots{instance="w1:8781", executor="local", state="free"}'
        values: '4x20'
      - series: 'celeriac_artifact_store_up{instance="w1:8781"}'
        values: '0x20'
    alert_rule_test:
      - { alertname: CeleriacQueueWithoutConsumer, eval_time: 10m }

  - name: 'CeleriacDatabaseLocked fires: a transaction was left open'
    interval: 1m
    input_series:
      - series: 'celeriac_database_locked{pid="7", user="ana", application="psql"}'
        values: '_ 1x9'
    alert_rule_test:
      - alertname: CeleriacDatabaseLocked
        eval_time: 2m
        exp_alerts:
          - exp_labels: { pid: '7', user: ana, application: psql, severity: critical }
            exp_annotations:
              summary: 'Schedulers wait for a lock of the PostgreSQL session 7 (user ana, application psql)'
              description: Work that needs the locked rows is stalled. It resumes when that session ends its transaction.
              runbook_url: docs/operations/runbooks/CeleriacDatabaseLocked.md

  - name: 'CeleriacDatabaseLocked is quiet: a migration holds a lock briefly'
    interval: 1m
    input_series:
      - series: 'celeriac_database_locked{pid="7", user="ana", application="psql"}'
        values: '_ 1 stale'
    alert_rule_test:
      - { alertname: CeleriacDatabaseLocked, eval_time: 2m }
