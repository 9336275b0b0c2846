# Each fault comes with its symptoms. From its start until after its end, exactly one alert may fire.
rule_files: [../recording.rules.yml, ../alerts.rules.yml]
evaluation_interval: 30s

tests:
  - name: PostgreSQL stops
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", state="open"}'
        values: '1x40'
      - series: 'celeriac_database_up{job="celeriac-scheduler", instance="s1"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_database_up{job="celeriac-scheduler", instance="s2"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_scheduler_is_leader{partition="0"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_scheduler_is_leader{partition="1"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_queue_messages{queue="celeriac.events.0"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_queue_consumers{queue="celeriac.events.0"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_queue_messages{queue="celeriac.events.1"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_queue_consumers{queue="celeriac.events.1"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_store_errors_total'
        values: '0+60x16 960x20'
      - series: 'celeriac_scheduler_lag_seconds'
        values: '0+60x16 0x20'
      - series: 'up{job="celeriac-scheduler"}'
        values: '1x40'
      - series: 'celeriac_dag_runs'
        values: '1 1 stale _x14 1x20'
      - series: 'celeriac_http_request_duration_seconds_count{route="/api/v1/runs", status="503"}'
        values: '0+60x16 960x20'
    promql_expr_test:
      - expr: count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="CeleriacDatabaseUnavailable"}', value: 1 }]

  - name: a session locks every table
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", state="open"}'
        values: '1x40'
      - series: 'celeriac_database_locked{job="celeriac-scheduler", instance="s1", pid="7"}'
        values: '_ 1x15 stale'
      - series: 'celeriac_database_locked{job="celeriac-scheduler", instance="s2", pid="7"}'
        values: '_ 1x15 stale'
      - series: 'celeriac_scheduler_is_leader{partition="0"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_scheduler_is_leader{partition="1"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_store_errors_total'
        values: '0+60x16 960x20'
      - series: 'celeriac_scheduler_lag_seconds'
        values: '0+60x16 0x20'
      - series: 'up{job="celeriac-scheduler"}'
        values: '1x40'
      - series: 'celeriac_dag_runs'
        values: '1 1 stale _x14 1x20'
      - series: 'celeriac_http_request_duration_seconds_count{route="/api/v1/runs", status="503"}'
        values: '0+60x16 960x20'
    promql_expr_test:
      - expr: count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="CeleriacDatabaseLocked"}', value: 1 }]

  - name: RabbitMQ stops
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", instance="s1", state="open"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_broker_state{job="celeriac-scheduler", instance="s2", state="open"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_broker_state{job="celeriac-worker", instance="w1", state="open"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_broker_state{job="celeriac-worker", instance="w2", state="open"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_scheduler_is_leader{partition="0"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_scheduler_is_leader{partition="1"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_outbox_pending{job="celeriac-scheduler", instance="s1"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_outbox_pending{job="celeriac-scheduler", instance="s2"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_tasks_published_total{job="celeriac-scheduler", instance="s1"}'
        values: '1x40'
      - series: 'celeriac_tasks_published_total{job="celeriac-scheduler", instance="s2"}'
        values: '1x40'
      - series: 'celeriac_http_request_duration_seconds_count{route="/invocations", status="503"}'
        values: '0+60x16 960x20'
      - series: 'celeriac_http_request_duration_seconds_count{route="/api/v1/runs", status="503"}'
        values: '0+60x16 960x20'
    promql_expr_test:
      - expr: count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="CeleriacBrokerDisconnected"}', value: 1 }]

  - name: the event queues refuse subscriptions
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", state="open"}'
        values: '1x40'
      - series: 'celeriac_scheduler_is_leader{partition="0"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_scheduler_is_leader{partition="1"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_queue_messages{queue="celeriac.events.0"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_queue_consumers{queue="celeriac.events.0"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_queue_messages{queue="celeriac.events.1"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_queue_consumers{queue="celeriac.events.1"}'
        values: '1 0x15 1x20'
    promql_expr_test:
      - expr: count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="CeleriacPartitionWithoutOwner"}', value: 1 }]

  - name: all workers stop
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", state="open"}'
        values: '1x40'
      - series: 'celeriac_workers{state="alive"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_operator_demand'
        values: '1x40'
      - series: 'celeriac_gateway_predictions_shed_total'
        values: '0+60x16 960x20'
      - series: 'celeriac_operators_without_worker{team="risk"}'
        values: '_ 1x15 stale'
      - series: 'celeriac_queue_messages{queue="celeriac.local"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_queue_consumers{queue="celeriac.local"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_queue_messages{queue="celeriac.predict"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_queue_consumers{queue="celeriac.predict"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_http_request_duration_seconds_count{route="/invocations", status="503"}'
        values: '0+60x16 960x20'
    promql_expr_test:
      - expr: count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="CeleriacNoWorker"}', value: 1 }]

  - name: the predict workers stop before the first answer
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", state="open"}'
        values: '1x40'
      - series: 'celeriac_gateway_predictions_shed_total'
        values: '0+60x16 960x20'
      - series: 'celeriac_queue_messages{queue="celeriac.predict"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_queue_consumers{queue="celeriac.predict"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_http_request_duration_seconds_count{route="/invocations", status="503"}'
        values: '0+60x16 960x20'
    promql_expr_test:
      - expr: count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="CeleriacNoPredictWorker"}', value: 1 }]

  - name: the shared disk fills up
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", state="open"}'
        values: '1x40'
      - series: 'celeriac_disk_full{job="celeriac-scheduler", instance="s1"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_disk_full{job="celeriac-scheduler", instance="s2"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_disk_full{job="celeriac-worker", instance="w1"}'
        values: '0 1x15 0x20'
      - series: 'celeriac_disk_full{job="celeriac-worker", instance="w2"}'
        values: '0 1x15 0x20'
    promql_expr_test:
      - expr: count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="CeleriacDiskFull"}', value: 1 }]

  - name: the object store stops
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", state="open"}'
        values: '1x40'
      - series: 'celeriac_artifact_store_up{job="celeriac-worker", instance="w1"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_artifact_store_up{job="celeriac-worker", instance="w2"}'
        values: '1 0x15 1x20'
    promql_expr_test:
      - expr: count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="CeleriacArtifactStoreUnreachable"}', value: 1 }]

  - name: a team's only worker stops
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", state="open"}'
        values: '1x40'
      - series: 'celeriac_operators_without_worker{team="risk"}'
        values: '1x40'
      - series: 'celeriac_oldest_waiting_seconds'
        values: '0+60x40'
      - series: 'celeriac_team_oldest_waiting_seconds{team="risk"}'
        values: '0+60x40'
    promql_expr_test:
      - expr: count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="CeleriacNoFittingWorker"}', value: 1 }]

  - name: one scheduler loses the database
    interval: 1m
    input_series:
      - series: 'celeriac_broker_state{job="celeriac-scheduler", state="open"}'
        values: '1x40'
      - series: 'celeriac_database_up{instance="s1"}'
        values: '1 0x15 1x20'
      - series: 'celeriac_database_up{instance="s2"}'
        values: '1x40'
      - series: 'celeriac_store_errors_total{instance="s1"}'
        values: '0+60x16 960x20'
    promql_expr_test:
      - expr: count by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="CeleriacDatabaseErrors"}', value: 1 }]
