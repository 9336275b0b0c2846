# Two classes: will a client default next month?
# Data: every tenth client of UCI 350 (I-Cheng Yeh, 2009), CC BY 4.0.
name: credit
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
      params: { path: credit.csv }
    split:
      algo_name: split
      params: { test: 0.2, stratify: next_month }
    train:
      algo_name: gbdt
      params: { target: next_month, n_estimators: 50, random_state: 0 }
    predict:
      algo_name: predict
    evaluate:
      algo_name: evaluate
      params: { target: next_month }
    deploy:
      algo_name: deploy
      params: { name: credit }
