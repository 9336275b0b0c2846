name: own-executor
dag:
  operator_rels:
    read: [split]
    split:
      - { target: train, source_index: 0 }
      - { target: predict, source_index: 1 }
    train: [predict]
    predict: [evaluate]
  operator_details:
    read:
      algo_name: read_file
      params: { dataset: 569 }
    split:
      algo_name: split
      executor: slow
      params: { test: 0.2, seed: 7, stratify: diagnosis }
    train:
      algo_name: gbdt
      executor: slow
      params: { target: diagnosis, positive: malignant, n_estimators: 50, random_state: 7 }
    predict:
      algo_name: predict
    evaluate:
      algo_name: evaluate_binary
      params: { target: diagnosis, positive: malignant }
