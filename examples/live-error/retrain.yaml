# Trains a new champion on the logged inputs and their labels.
name: delivery-retrain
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
      algo_name: read_predictions
      params: { model: delivery, labelled: true, days: 7 }
    split: { algo_name: split, params: { test: 0.3 } }
    train: { algo_name: linear_regression, params: { features: [km], target: label } }
    predict: { algo_name: predict }
    evaluate: { algo_name: evaluate, params: { target: label } }
    deploy: { algo_name: deploy, params: { name: delivery, alias: champion } }
