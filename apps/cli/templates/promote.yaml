# Train the champion. A later run replaces it only if nothing speaks against the new model.
# Data: every tenth client of UCI 350 (I-Cheng Yeh, 2009), CC BY 4.0.
name: credit-promote
dag:
  operator_rels:
    read: [split]
    split:
      - { target: scale, source_index: 0 } # the training rows
      - { target: predict, source_index: 1 } # the held-out rows
    scale: [train]
    train: [predict, deploy]
    predict: [evaluate]
    evaluate: [deploy]
  operator_details:
    read:
      algo_name: read_file
      params: { path: promote.csv }
    split:
      algo_name: split
      params: { test: 0.2, stratify: next_month }
    scale:
      algo_name: standardize
      params: { exclude: [next_month] }
    train: # after the first run, try gbdt
      algo_name: logistic_regression
      params: { target: next_month }
    predict:
      algo_name: predict
    evaluate:
      algo_name: evaluate
      params: { target: next_month }
    deploy:
      algo_name: deploy
      params: { name: credit, alias: champion }
