# Trains and registers the model of one shop. all-shops.yaml runs it for each shop.
name: train-shop
parameters:
  shop: { type: string }
dag:
  operator_rels:
    sales: [own_sales]
    own_sales: [split]
    split:
      - { target: train, source_index: 0 }
      - { target: predict, source_index: 1 }
    train: [predict, deploy]
    predict: [evaluate]
    evaluate: [deploy]
  operator_details:
    sales: { algo_name: read_file, params: { dataset: 30 } }
    own_sales: { algo_name: filter, params: { expression: 'shop = ${{ parameters.shop }}' } }
    split: { algo_name: split, params: { test: 0.25, seed: 7 } }
    train: { algo_name: linear_regression, params: { features: [visitors], target: revenue } }
    predict: { algo_name: predict }
    evaluate: { algo_name: evaluate, params: { target: revenue } }
    deploy: { algo_name: deploy, params: { name: 'revenue-${{ parameters.shop }}' } }
