apiVersion: v2
name: celeriac
description: A distributed task queue and DAG engine for machine-learning pipelines
type: application
version: 0.6.0
appVersion: 0.6.0
# The schedulers' preStop hook uses the sleep action.
kubeVersion: '>=1.30.0-0'
