# Scrapes every scheduler and worker. Targets are found by DNS: `scheduler` and `worker` are compose's service names.
# Elsewhere replace the dns_sd_configs (static_configs, kubernetes_sd_configs …) and keep the job names: rules and
# dashboard select by them. For a second installation, add its targets with another value of the label `installation`.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
  # The address of your copy of docs/operations/runbooks, for the links in alerts.
  # external_labels: { celeriac_runbooks: 'https://git.example.com/celeriac/blob/main/docs/operations/runbooks' }

rule_files:
  - recording.rules.yml
  - alerts.rules.yml

# Alerts are shown on /alerts of Prometheus until an Alertmanager is named here.
alerting:
  alertmanagers: []

scrape_configs:
  - job_name: celeriac-scheduler
    # The admin token: /metrics of a scheduler is open to its own machine only.
    authorization:
      credentials_file: /run/secrets/celeriac_api_token
    dns_sd_configs:
      - names: [scheduler]
        type: A
        port: 8780
        refresh_interval: 15s
    relabel_configs:
      - { target_label: installation, replacement: celeriac }

  - job_name: celeriac-worker
    dns_sd_configs:
      - names: [worker]
        type: A
        port: 8781
        refresh_interval: 15s
    relabel_configs:
      - { target_label: installation, replacement: celeriac }

  - job_name: prometheus
    static_configs:
      - targets: ['localhost:9090']
