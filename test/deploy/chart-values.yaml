# Uses most of the chart. The tests install it, and run its containers.
existingSecret: celeriac
artifacts: { url: 's3://celeriac/prod' }
common:
  envFrom: [{ secretRef: { name: s3 } }]
  env: { CELERIAC_MIN_FREE_DISK: 1 }
scheduler:
  image: { repository: registry.example/celeriac-scheduler }
  env: { CELERIAC_MAX_OPEN_RUNS: 1000000 }
workerDefaults:
  image: { repository: registry.example/celeriac-worker }
  concurrency: 1
workers:
  default:
    autoscaling: { enabled: true }
  gpu:
    cpus: 1500m
    gpus: 1
    labels: { card: a100 }
    connections: { shop: { name: shop, key: url } }
    serviceAccount: { annotations: { example.com/role: training } }
    tolerations: [{ key: nvidia.com/gpu, operator: Exists }]
    autoscaling: { enabled: true, maxReplicas: 4 }
ingress: { enabled: true, host: ml.example, path: /celeriac, tlsSecret: tls }
monitoring:
  enabled: true
  rules: { enabled: true, runbookUrl: 'https://docs.example/runbooks/' }
keda: { prometheusUrl: 'http://prometheus.example:9090' }
