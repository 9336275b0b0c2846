# Two classes: will a client default next month?
# Data: every tenth client of UCI 350 (I-Cheng Yeh, 2009), CC BY 4.0.
name: credit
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
      params: { data_id: 1001 }
    split:
      algo_name: algo_local_split_data
      params: { ext1: 0.8, stratify: next_month }
    train:
      algo_name: algo_local_model_gbdt
      params: { y_col: next_month, n_estimators: 50, random_state: 0 }
    predict:
      algo_name: algo_local_model_predict
    evaluate:
      algo_name: algo_local_model_eval
      params: { y_col: next_month }
    deploy:
      algo_name: algo_local_model_deploy
      params: { name: credit }
