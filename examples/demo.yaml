# The demo: 569 real tumours (scikit-learn's breast cancer data, uploaded as data set 569 by `celeriac demo`).
# Two models are trained on the same 80 %, measured on the same held-out 20 %, and deployed.
name: breast-cancer-demo
dag:
  operator_rels:
    read: [split]
    split:
      - { target: standardize_train, source_index: 0 }
      # The held-out rows go in raw: predict scales them with the model's own fitted transform.
      - { target: predict_logistic_regression, source_index: 1 }
      - { target: predict_gbdt, source_index: 1 }
    standardize_train: [logistic_regression, gbdt]
    logistic_regression: [predict_logistic_regression, deploy_logistic_regression]
    gbdt: [predict_gbdt, deploy_gbdt]
    predict_logistic_regression: [evaluate_logistic_regression]
    predict_gbdt: [evaluate_gbdt]
    evaluate_logistic_regression: [deploy_logistic_regression]
    evaluate_gbdt: [deploy_gbdt]
  operator_details:
    read:
      algo_name: read_file
      cn_name: 读文件
      coordinate: { x: 320, y: 40 }
      params: { dataset: 569 }
    split:
      algo_name: split
      cn_name: 拆分组件
      coordinate: { x: 320, y: 180 }
      params: { test: 0.2, seed: 7, stratify: diagnosis }
    standardize_train:
      algo_name: standardize
      cn_name: 标准化（训练集）
      coordinate: { x: 160, y: 320 }
    logistic_regression:
      algo_name: logistic_regression
      cn_name: 逻辑回归二分类
      coordinate: { x: 60, y: 460 }
      params: { target: diagnosis, positive: malignant, penalty: l2, C: 1 }
    gbdt:
      algo_name: gbdt
      cn_name: GBDT
      coordinate: { x: 260, y: 460 }
      params: { target: diagnosis, positive: malignant, n_estimators: 100, max_depth: 3, random_state: 7 }
    predict_logistic_regression:
      algo_name: predict
      cn_name: 模型预测（逻辑回归）
      coordinate: { x: 120, y: 600 }
    predict_gbdt:
      algo_name: predict
      cn_name: 模型预测（GBDT）
      coordinate: { x: 420, y: 600 }
    evaluate_logistic_regression:
      algo_name: evaluate_binary
      cn_name: 二分类评估（逻辑回归）
      coordinate: { x: 120, y: 740 }
      params: { target: diagnosis, positive: malignant }
    evaluate_gbdt:
      algo_name: evaluate_binary
      cn_name: 二分类评估（GBDT）
      coordinate: { x: 420, y: 740 }
      params: { target: diagnosis, positive: malignant }
    deploy_logistic_regression:
      algo_name: deploy
      cn_name: 模型部署（逻辑回归）
      coordinate: { x: 120, y: 880 }
      params: { name: breast-cancer-logistic-regression, alias: candidate }
    deploy_gbdt:
      algo_name: deploy
      cn_name: 模型部署（GBDT）
      coordinate: { x: 420, y: 880 }
      params: { name: breast-cancer-gbdt, alias: champion }
  params:
    translate: [0, 0]
    scale: 1
