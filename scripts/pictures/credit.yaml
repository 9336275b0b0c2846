# The DAG in the pictures of the editor and of a run.
name: credit-default
dag:
  operator_rels:
    read: [active]
    active: [features]
    features: [split]
    split: [{ target: train, source_index: 0 }, { target: predict, source_index: 1 }]
    train: [predict, deploy]
    predict: [evaluate, by_delay]
    evaluate: [deploy]
  operator_details:
    read: { algo_name: read_file, params: { dataset: 40 } }
    active: { algo_name: filter, params: { expression: BILL_AMT1 > 0 } }
    features: { algo_name: select_columns, params: { exclude: [ID, SEX, MARRIAGE] } }
    split: { algo_name: split, params: { test: 0.2, seed: 7 } }
    train: { algo_name: hist_gbdt, params: { target: next_month } }
    predict: { algo_name: predict }
    evaluate: { algo_name: evaluate, params: { target: next_month } }
    deploy: { algo_name: deploy, params: { name: credit } }
    by_delay:
      algo_name: sql
      params:
        query: |-
          SELECT PAY_0 AS delay, count(*) AS clients,
            round(avg(predict_probability), 2) AS risk
          FROM t1 GROUP BY 1 ORDER BY 1
