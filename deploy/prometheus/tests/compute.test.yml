# Unit tests of the group celeriac-compute in alerts.rules.yml: promtool test rules deploy/prometheus/tests/*.test.yml
rule_files: [../recording.rules.yml, ../alerts.rules.yml]
evaluation_interval: 1m

tests:
  - name: 'CeleriacComputePlatformAway fires: one worker of two does not reach it'
    interval: 1m
    input_series:
      - series: 'celeriac_dc_platform_up{instance="w1:8781", platform="ray"}'
        values: '1x20'
      - series: 'celeriac_dc_platform_up{instance="w2:8781", platform="ray"}'
        values: '1x2 0x20'
    alert_rule_test:
      - alertname: CeleriacComputePlatformAway
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, platform: ray }
            exp_annotations:
              summary: The compute platform ray cannot be used
              description: Its operators wait, and continue when it is back. Their time limits keep running.
              runbook_url: docs/operations/runbooks/CeleriacComputePlatformAway.md

  - name: 'CeleriacComputePlatformAway is quiet: it has been away for three minutes'
    interval: 1m
    input_series:
      - series: 'celeriac_dc_platform_up{instance="w1:8781", platform="ray"}'
        values: '1x6 0x5'
    alert_rule_test:
      - alertname: CeleriacComputePlatformAway
        eval_time: 10m

  - name: 'CeleriacComputeJobsWaiting fires: nothing moves'
    interval: 1m
    input_series:
      - series: 'celeriac_dc_jobs{platform="ray", state="waiting_for_capacity"}'
        values: '2x40'
      - series: 'celeriac_dc_jobs_ended_total{platform="ray", outcome="succeeded"}'
        values: '7x40'
    alert_rule_test:
      - alertname: CeleriacComputeJobsWaiting
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: warning, platform: ray }
            exp_annotations:
              summary: Jobs wait for ray, and none finishes
              description: The cluster has no capacity for them, or is not starting them.
              runbook_url: docs/operations/runbooks/CeleriacComputeJobsWaiting.md

  - name: 'CeleriacComputeJobsWaiting is quiet: a full cluster gets work done'
    interval: 1m
    input_series:
      - series: 'celeriac_dc_jobs{platform="ray", state="waiting_for_capacity"}'
        values: '2x40'
      - series: 'celeriac_dc_jobs_ended_total{platform="ray", outcome="succeeded"}'
        values: '7+1x40'
    alert_rule_test:
      - alertname: CeleriacComputeJobsWaiting
        eval_time: 35m
