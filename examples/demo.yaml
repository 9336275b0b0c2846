# The demo: 569 real tumours (scikit-learn's breast cancer data, uploaded as data set 569 by `celeriac demo`).
# Two models are trained on the same 80 %, measured on the same held-out 20 %, and deployed.
name: breast-cancer-demo
dag:
  operator_list:
    - read
    - split
    - standardize_train
    - logistic_regression
    - gbdt
    - predict_logistic_regression
    - predict_gbdt
    - evaluate_logistic_regression
    - evaluate_gbdt
    - deploy_logistic_regression
    - deploy_gbdt
  operator_rels:
    read:
      - { target: split, source_index: 0, target_index: 0 }
    split:
      - { target: standardize_train, source_index: 0, target_index: 0 }
      # The held-out rows go in raw: predict scales them with the model's own fitted transform.
      - { target: predict_logistic_regression, source_index: 1, target_index: 0 }
      - { target: predict_gbdt, source_index: 1, target_index: 0 }
    standardize_train:
      - { target: logistic_regression, source_index: 0, target_index: 0 }
      - { target: gbdt, source_index: 0, target_index: 0 }
    logistic_regression:
      - { target: predict_logistic_regression, source_index: 0, target_index: 1 }
      - { target: deploy_logistic_regression, source_index: 0, target_index: 0 }
    gbdt:
      - { target: predict_gbdt, source_index: 0, target_index: 1 }
      - { target: deploy_gbdt, source_index: 0, target_index: 0 }
    predict_logistic_regression:
      - { target: evaluate_logistic_regression, source_index: 0, target_index: 0 }
    predict_gbdt:
      - { target: evaluate_gbdt, source_index: 0, target_index: 0 }
    evaluate_logistic_regression:
      - { target: deploy_logistic_regression, source_index: 0, target_index: 1 }
    evaluate_gbdt:
      - { target: deploy_gbdt, source_index: 0, target_index: 1 }
  operator_details:
    read:
      algo_name: algo_local_read_file
      cn_name: 读文件
      coordinate: { x: 320, y: 40 }
      params: { data_id: 569 }
    split:
      algo_name: algo_local_split_data
      cn_name: 拆分组件
      coordinate: { x: 320, y: 130 }
      params: { split_type: 1, ext1: 0.8, seed: 7, stratify: diagnosis }
    standardize_train:
      algo_name: algo_local_standardize
      cn_name: 标准化（训练集）
      coordinate: { x: 160, y: 220 }
      params: {}
    logistic_regression:
      algo_name: algo_local_model_2c_l
      cn_name: 逻辑回归二分类
      coordinate: { x: 60, y: 310 }
      params: { y_col: diagnosis, pre_value: malignant, penalty: l2, C: 1 }
    gbdt:
      algo_name: algo_local_model_gbdt
      cn_name: GBDT
      coordinate: { x: 260, y: 310 }
      params: { y_col: diagnosis, pre_value: malignant, n_estimators: 100, max_depth: 3, random_state: 7 }
    predict_logistic_regression:
      algo_name: algo_local_model_predict
      cn_name: 模型预测（逻辑回归）
      coordinate: { x: 120, y: 400 }
      params: {}
    predict_gbdt:
      algo_name: algo_local_model_predict
      cn_name: 模型预测（GBDT）
      coordinate: { x: 420, y: 400 }
      params: {}
    evaluate_logistic_regression:
      algo_name: algo_local_model_2c_eval
      cn_name: 二分类评估（逻辑回归）
      coordinate: { x: 120, y: 490 }
      params: { y_col: diagnosis, pre_col: predict_result, pre_value: malignant }
    evaluate_gbdt:
      algo_name: algo_local_model_2c_eval
      cn_name: 二分类评估（GBDT）
      coordinate: { x: 420, y: 490 }
      params: { y_col: diagnosis, pre_col: predict_result, pre_value: malignant }
    deploy_logistic_regression:
      algo_name: algo_local_model_deploy
      cn_name: 模型部署（逻辑回归）
      coordinate: { x: 120, y: 580 }
      params: { name: breast-cancer-logistic-regression, alias: candidate }
    deploy_gbdt:
      algo_name: algo_local_model_deploy
      cn_name: 模型部署（GBDT）
      coordinate: { x: 420, y: 580 }
      params: { name: breast-cancer-gbdt, alias: champion }
  params:
    translate: [0, 0]
    scale: 1
