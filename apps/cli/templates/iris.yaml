# Several classes: which species is a flower?
# Data: UCI 53 (R. A. Fisher, 1936), CC BY 4.0.
name: iris-species
dag:
  operator_rels:
    read: [split]
    split:
      - { target: train, source_index: 0 } # the training rows
      - { target: predict, source_index: 1 } # the held-out rows
    train: [predict, deploy]
    predict: [evaluate]
    evaluate: [deploy]
  operator_details:
    read:
      algo_name: read_file
      params: { path: iris.csv }
    split:
      algo_name: split
      params: { test: 0.2, stratify: category }
    train:
      algo_name: logistic_regression
      params: { target: category, max_iter: 300 }
    predict:
      algo_name: predict
    evaluate:
      algo_name: evaluate
      params: { target: category }
    deploy:
      algo_name: deploy
      params: { name: iris-species }
