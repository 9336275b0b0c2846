# --prune archives the DAGs that were applied under this name, so give a copy of this project another one.
name: PROJECT_NAME
default_target: development

# Write ${{ vars.days }} in YAML, and variable("days") in Python. Keep secrets in connections.
variables:
  days: 3
  currency: EUR

targets:
  development:
    start_paused: true
  staging:
    # With a server, a target's values can go to no other.
    # server: https://staging.example.org
    start_paused: true
  production:
    # server: https://production.example.org
    variables:
      days: 30
