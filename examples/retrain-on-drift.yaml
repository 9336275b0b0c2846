# When the served model drifts, trains a new one on the current data. It serves only after somebody has approved it.
name: retrain-on-drift
schedule:
  after: [{ drift: credit }]
dag:
  operator_rels:
    read: [split]
    split:
      - { target: train, source_index: 0 }
      - { target: predict, source_index: 1 }
    train: [predict, promote]
    predict: [evaluate]
    evaluate: [promote]
  operator_details:
    read: { algo_name: read_file, params: { dataset: 40 } }
    split: { algo_name: split, params: { test: 0.2 } }
    train: { algo_name: logistic_regression, params: { features: [PAY_0, AGE], target: next_month } }
    predict: { algo_name: predict }
    evaluate: { algo_name: evaluate, params: { target: next_month } }
    sign_off:
      wait:
        approval: { role: admin, message: 'Promote the new model? Its AUC is ${{ operators.evaluate.auc }}.' }
      timeout: 3d
    promote:
      algo_name: deploy
      params: { name: credit, alias: champion }
      depends_on: [sign_off]
