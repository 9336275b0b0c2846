# A number: how is a red wine rated?
# Data: UCI 186 (Cortez, Cerdeira, Almeida, Matos and Reis, 2009), CC BY 4.0.
name: wine-quality
dag:
  operator_list: [read, split, train, predict, evaluate, deploy]
  operator_rels:
    read: [split]
    split:
      - { target: train, source_index: 0 } # the share ext1 of the rows
      - { target: predict, source_index: 1 } # the rest, held out
    train: [predict, deploy]
    predict: [evaluate]
    evaluate: [deploy]
  operator_details:
    read:
      algo_name: algo_local_read_file
      params: { data_id: 1003 }
    split:
      algo_name: algo_local_split_data
      params: { ext1: 0.8 }
    train:
      algo_name: algo_local_model_gbdt
      params: { y_col: quality, task: regression, random_state: 0 }
    predict:
      algo_name: algo_local_model_predict
    evaluate:
      algo_name: algo_local_model_eval
      params: { y_col: quality }
    deploy:
      algo_name: algo_local_model_deploy
      params: { name: wine-quality }
