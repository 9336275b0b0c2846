# Several classes: which species is a flower?
# Data: UCI 53 (R. A. Fisher, 1936), CC BY 4.0.
name: iris-species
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
      params: { data_id: 1002 }
    split:
      algo_name: algo_local_split_data
      params: { ext1: 0.8, stratify: category }
    train:
      algo_name: algo_local_model_mc_l
      params: { y_col: category, max_iter: 300 }
    predict:
      algo_name: algo_local_model_predict
    evaluate:
      algo_name: algo_local_model_eval
      params: { y_col: category }
    deploy:
      algo_name: algo_local_model_deploy
      params: { name: iris-species }
