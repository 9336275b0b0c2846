# A number: how is a red wine rated?
# Data: UCI 186 (Cortez, Cerdeira, Almeida, Matos and Reis, 2009), CC BY 4.0.
name: wine-quality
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
      params: { path: regression.csv }
    split:
      algo_name: split
      params: { test: 0.2 }
    train:
      algo_name: gbdt
      params: { target: quality, task: regression, random_state: 0 }
    predict:
      algo_name: predict
    evaluate:
      algo_name: evaluate
      params: { target: quality }
    deploy:
      algo_name: deploy
      params: { name: wine-quality }
