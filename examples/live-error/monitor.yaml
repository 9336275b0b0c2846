# Measures the live error every night, and trains again if it is worse than the held-out error.
name: delivery-monitor
schedule: { cron: '0 3 * * *' }
dag:
  operator_details:
    monitor: { algo_name: monitor_model, params: { model: delivery } }
    retrain: { run: { dag: delivery-retrain }, depends_on: monitor, when: monitor.worse = 1 }
