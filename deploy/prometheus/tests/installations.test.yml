# One Prometheus watches the installations `prod` and `test`. Neither may hide or raise an alert of the other.
rule_files: [../recording.rules.yml, ../alerts.rules.yml]
evaluation_interval: 1m

tests:
  - name: 'CeleriacNoSchedulerReady fires: the schedulers of one installation are gone, and the link is absolute'
    interval: 1m
    external_labels: { celeriac_runbooks: 'https://docs.example/runbooks' }
    input_series:
      - series: 'up{installation="prod", job="celeriac-scheduler", instance="s1:8780"}'
        values: '1 stale'
      - series: 'celeriac_broker_state{installation="prod", job="celeriac-scheduler", instance="s1:8780", state="open"}'
        values: '1 stale'
      - series: 'up{installation="test", job="celeriac-scheduler", instance="s2:8780"}'
        values: '1x20'
      - series: 'celeriac_broker_state{installation="test", job="celeriac-scheduler", instance="s2:8780", state="open"}'
        values: '1x20'
    alert_rule_test:
      - alertname: CeleriacNoSchedulerReady
        eval_time: 15m
        exp_alerts:
          - exp_labels: { installation: prod, severity: critical }
            exp_annotations:
              summary: No scheduler is running, or none can be scraped
              description: Runs are stalled and the API is down. Accepted work is kept and resumes when a scheduler is back.
              runbook_url: https://docs.example/runbooks/CeleriacNoSchedulerReady.md

  - name: 'CeleriacNoWorker fires: only the other installation has workers'
    interval: 1m
    input_series:
      - series: 'celeriac_workers{installation="prod", instance="s1:8780", state="alive"}'
        values: '0x20'
      - series: 'celeriac_workers{installation="test", instance="s2:8780", state="alive"}'
        values: '3x20'
      - series: 'celeriac_operator_demand{installation="prod", instance="s1:8780", partition="0", executor="local", resource_class="gpu=1", state="waiting"}'
        values: '1x20'
    alert_rule_test:
      - alertname: CeleriacNoWorker
        eval_time: 5m
        exp_alerts:
          - exp_labels: { installation: prod, severity: critical, state: alive }
            exp_annotations:
              summary: Operators are waiting, and no worker is alive
              description: Schedulers receive no worker heartbeats. Operators wait in their queues; predictions are refused with 503.
              runbook_url: docs/operations/runbooks/CeleriacNoWorker.md

  - name: 'CeleriacNoWorker is quiet: an idle fleet has scaled to zero while the other installation is busy'
    interval: 1m
    input_series:
      - series: 'celeriac_workers{installation="prod", instance="s1:8780", state="alive"}'
        values: '0x20'
      - series: 'celeriac_operator_demand{installation="prod", instance="s1:8780", partition="0", executor="local", resource_class="any", state="waiting"}'
        values: '0x20'
      - series: 'celeriac_workers{installation="test", instance="s2:8780", state="alive"}'
        values: '3x20'
      - series: 'celeriac_operator_demand{installation="test", instance="s2:8780", partition="0", executor="local", resource_class="any", state="waiting"}'
        values: '9x20'
    alert_rule_test:
      - { alertname: CeleriacNoWorker, eval_time: 15m }

  - name: 'CeleriacDatabaseUnavailable fires: only the other installation reads its database'
    interval: 1m
    input_series:
      - series: 'up{installation="prod", job="celeriac-scheduler", instance="s1:8780"}'
        values: '1x20'
      - series: 'up{installation="test", job="celeriac-scheduler", instance="s2:8780"}'
        values: '1x20'
      - series: 'celeriac_dag_runs{installation="test", instance="s2:8780", state="running"}'
        values: '0x20'
    alert_rule_test:
      - alertname: CeleriacDatabaseUnavailable
        eval_time: 5m
        exp_alerts:
          - exp_labels: { installation: prod, severity: critical }
            exp_annotations:
              summary: No scheduler can reach PostgreSQL
              description: Runs are stalled, and their results wait in the event queues. Tokens can predict for an hour; the rest of the API returns 503.
              runbook_url: docs/operations/runbooks/CeleriacDatabaseUnavailable.md
