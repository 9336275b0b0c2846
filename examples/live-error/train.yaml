# Trains the first version on made-up deliveries. The evaluation gives it its held-out error.
name: delivery-train
dag:
  operator_rels:
    history: [split]
    split:
      - { target: train, source_index: 0 }
      - { target: predict, source_index: 1 }
    train: [predict, deploy]
    predict: [evaluate]
    evaluate: [deploy]
  operator_details:
    history:
      algo_name: sql
      params: { query: 'SELECT n % 97 / 10 AS km, 8 + 3 * km + n % 5 AS minutes FROM range(1000) t(n)' }
    split: { algo_name: split, params: { test: 0.3 } }
    train: { algo_name: linear_regression, params: { features: [km], target: minutes } }
    predict: { algo_name: predict }
    evaluate: { algo_name: evaluate, params: { target: minutes } }
    deploy: { algo_name: deploy, params: { name: delivery, alias: champion } }
