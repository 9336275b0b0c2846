# Celeriac on one machine, as in production: two schedulers, three workers, their services, and what watches them.
#   cp deploy/.env.example deploy/.env    and fill it in
#   docker compose -f deploy/compose.yaml up --detach --build --wait
# The API is on http://127.0.0.1:8780 and 8781 (a port per scheduler), Prometheus on 9090, Grafana on 3000: all on
# loopback only. docs/operations/security.md says how to open them.
name: celeriac

x-service: &service
  restart: unless-stopped
  logging:
    driver: json-file
    options: { max-size: 50m, max-file: '5' }

x-celeriac: &celeriac
  <<: *service
  read_only: true # all that is written goes to the shared volume or /tmp
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

x-scheduler: &scheduler
  <<: *celeriac
  image: celeriac-scheduler

x-celeriac-environment: &celeriac-environment
  CELERIAC_AMQP_URL: amqp://celeriac:${RABBITMQ_PASSWORD:?set it in deploy/.env}@rabbitmq:5672
  # A busy machine can miss heartbeats of one second. With 5, a frozen service holds its work for up to 15 seconds.
  CELERIAC_AMQP_HEARTBEAT_S: ${CELERIAC_AMQP_HEARTBEAT_S:-5}
  CELERIAC_ARTIFACT_URL: ${ARTIFACT_URL:-file:///var/lib/celeriac/artifacts}
  CELERIAC_LOG_LEVEL: ${CELERIAC_LOG_LEVEL:-info}

# The AWS_* and proxy variables have a file of their own, so that operators never get those of your shell.
x-storage-settings: &storage-settings
  - ${STORAGE_ENV_FILE:-/dev/null}

x-database-environment: &database-environment
  CELERIAC_DATABASE_URL: postgres://celeriac:${POSTGRES_PASSWORD:?set it in deploy/.env}@postgres:5432/celeriac

services:
  # Runs to its end before a scheduler starts, at every `up`: once, and after each upgrade.
  migrate:
    <<: *scheduler
    pull_policy: never # `scheduler` builds the image; two builds of one tag can collide
    command: [migrate]
    restart: 'no'
    healthcheck: { disable: true }
    environment: *database-environment
    networks: [services]
    depends_on:
      postgres: { condition: service_healthy }

  scheduler:
    <<: *scheduler
    build: { context: .., dockerfile: deploy/docker/scheduler.Dockerfile }
    command: [scheduler]
    env_file: *storage-settings
    environment:
      <<: [*celeriac-environment, *database-environment]
      CELERIAC_API_TOKEN: ${CELERIAC_API_TOKEN:?set it in deploy/.env}
    volumes: ['data:/var/lib/celeriac']
    networks: [services, entrance]
    ports: ['127.0.0.1:8780-8781:8780'] # one for each
    stop_grace_period: 20s
    depends_on:
      migrate: { condition: service_completed_successfully }
      rabbitmq: { condition: service_healthy }
    deploy:
      replicas: 2
      resources:
        limits: { cpus: '1.5', memory: 768m, pids: 64 }

  worker:
    <<: *celeriac
    image: celeriac-worker
    build: { context: .., dockerfile: deploy/docker/worker.Dockerfile }
    command: [worker]
    env_file: *storage-settings
    environment:
      <<: *celeriac-environment
      # Said, not guessed: Node sees the CPUs of the machine, not the limit below.
      CELERIAC_CONCURRENCY: ${CELERIAC_CONCURRENCY:-4}
      CELERIAC_DRAIN_TIMEOUT_S: ${CELERIAC_DRAIN_TIMEOUT_S:-60}
      CELERIAC_TASK_MEMORY_MIB: ${CELERIAC_TASK_MEMORY_MIB:-}
      CELERIAC_CONNECTIONS: ${CELERIAC_CONNECTIONS:-}
      CELERIAC_READ_ROOTS: ${CELERIAC_READ_ROOTS:-}
      CELERIAC_WRITE_ROOTS: ${CELERIAC_WRITE_ROOTS:-}
    volumes: ['data:/var/lib/celeriac']
    networks: [services] # no way out; operators that read from elsewhere need `entrance` too
    stop_grace_period: 90s # above the drain timeout, or Docker kills what is draining
    depends_on:
      rabbitmq: { condition: service_healthy } # workers need nothing else; they declare the queues themselves
    deploy:
      replicas: 3
      resources:
        limits: { cpus: '2', memory: 4g, pids: 512 }

  rabbitmq:
    <<: *service
    image: rabbitmq:4.2-management
    hostname: rabbitmq # the data belongs to the node name, which has this in it
    environment:
      RABBITMQ_DEFAULT_USER: celeriac
      RABBITMQ_DEFAULT_PASS: ${RABBITMQ_PASSWORD:?set it in deploy/.env}
    volumes:
      - rabbitmq:/var/lib/rabbitmq
      - ./rabbitmq/rabbitmq.conf:/etc/rabbitmq/conf.d/20-celeriac.conf:ro
      - ./rabbitmq/ready.sh:/etc/rabbitmq/ready.sh:ro
    networks: [services]
    stop_grace_period: 60s
    healthcheck:
      # As root, an early check would create an Erlang cookie that the server cannot read.
      test: [CMD, gosu, rabbitmq, sh, /etc/rabbitmq/ready.sh]
      interval: 10s
      timeout: 20s
      retries: 6
      start_period: 30s
    deploy:
      resources:
        limits: { cpus: '2', memory: 2g }

  postgres:
    <<: *service
    image: postgres:15-bookworm
    command: [postgres, -c, shared_buffers=512MB, -c, max_connections=100]
    shm_size: 256m
    environment:
      POSTGRES_USER: celeriac
      POSTGRES_DB: celeriac
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?set it in deploy/.env}
    volumes: ['postgres:/var/lib/postgresql/data']
    networks: [services]
    stop_grace_period: 60s
    healthcheck:
      # At the first start, a temporary server answers on the Unix socket only.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=celeriac, --dbname=celeriac]
      interval: 5s
      timeout: 5s
      retries: 12
      start_period: 30s
    deploy:
      resources:
        limits: { cpus: '2', memory: 2g }

  prometheus:
    <<: *service
    image: prom/prometheus:v2.55.1
    command: ['--config.file=/etc/prometheus/prometheus.yml', '--storage.tsdb.retention.time=30d']
    volumes:
      - ./prometheus:/etc/prometheus:ro
      - prometheus:/prometheus
    secrets: [celeriac_api_token]
    networks: [services, entrance]
    ports: ['127.0.0.1:9090:9090']
    healthcheck:
      test: [CMD, wget, --quiet, --output-document=-, 'http://127.0.0.1:9090/-/ready']
      interval: 10s
      timeout: 5s
      retries: 6
    deploy:
      resources:
        limits: { cpus: '1', memory: 1g }

  grafana:
    <<: *service
    image: grafana/grafana:12.2.0
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_ADMIN_PASSWORD:?set it in deploy/.env}
      GF_ANALYTICS_REPORTING_ENABLED: 'false'
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/celeriac/dashboards/celeriac.json
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ./grafana/dashboards:/etc/celeriac/dashboards:ro
      - grafana:/var/lib/grafana
    networks: [entrance]
    ports: ['127.0.0.1:3000:3000']
    depends_on:
      prometheus: { condition: service_healthy }
    healthcheck:
      test: [CMD, wget, --quiet, --output-document=-, 'http://127.0.0.1:3000/api/health']
      interval: 10s
      timeout: 5s
      retries: 6
      start_period: 30s
    deploy:
      resources:
        limits: { cpus: '1', memory: 512m }

networks:
  services:
    internal: true # not reachable from outside, and nothing in it can call out
  entrance: {}

volumes:
  # Data sets, artifacts, logs and models. On several machines this is a network file system.
  data: {}
  rabbitmq: {}
  postgres: {}
  prometheus: {}
  grafana: {}

secrets:
  celeriac_api_token:
    environment: CELERIAC_API_TOKEN
