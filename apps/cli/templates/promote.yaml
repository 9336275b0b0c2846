# Retrain, and promote the new model only if it beats the champion on the same held-out rows.
# Data: every tenth client of UCI 350 (I-Cheng Yeh, 2009), CC BY 4.0.
name: credit-promote
max_active_runs: 1 # so that each run competes with the winner of the one before
dag:
  operator_rels:
    read: [split]
    split:
      - { target: scale, source_index: 0 } # the training rows
      # The held-out rows stay raw, and each model applies its own preparation to them.
      - { target: predict, source_index: 1 }
      - { target: champion_predict, source_index: 1 }
    scale: [train]
    train: [predict, deploy]
    predict: [evaluate]
    evaluate: [deploy]
    champion: [champion_predict]
    champion_predict: [champion_evaluate]
  operator_details:
    read:
      algo_name: read_file
      params: { path: promote.csv }
    split: # if your data grows, use `time: COLUMN`, or the champion is tested on rows that it was trained on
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
    champion: # skipped in the first run, and so are the next two
      algo_name: load_model
      params: { model: credit@champion, if_missing: skip }
    champion_predict:
      algo_name: predict
    champion_evaluate:
      algo_name: evaluate
      params: { target: next_month }
    deploy:
      algo_name: deploy
      params: { name: credit, alias: champion }
      trigger_rule: none_failed
      when: champion_evaluate.auc IS NULL OR evaluate.auc > champion_evaluate.auc
