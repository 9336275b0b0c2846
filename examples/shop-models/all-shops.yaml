# Runs train-shop for each shop in the data, and lists the errors of their models in one table.
name: all-shops
dag:
  operator_rels:
    sales: [shops]
    per_shop: [{ target: summary, target_index: 0 }]
  operator_details:
    sales: { algo_name: read_file, params: { dataset: 30 } }
    shops: { algo_name: values, params: { column: shop, distinct: true } }
    per_shop:
      run: { dag: train-shop, parameters: { shop: '${{ item }}' }, output: evaluate }
      for_each: ${{ operators.shops.items }}
      max_active: 2
    summary: { algo_name: sql, params: { query: 'SELECT item AS shop, rmse, r2 FROM t1' } }
