# Needs no data: celeriac run examples/sales.yaml --param region=us --watch
name: sales
parameters:
  day: { type: date, default: '${{ run.interval_date }}' }
  region: eu
  least_orders: { type: integer, default: 3, minimum: 0 }
dag:
  operator_rels:
    orders: [summary]
  operator_details:
    orders:
      algo_name: sql
      params:
        query: |
          SELECT ${{ parameters.region }} AS region, DATE ${{ parameters.day }} AS sold_on, range AS amount
          FROM range(isodow(DATE ${{ parameters.day }}))
    summary:
      algo_name: describe
      when: orders.rows >= parameters.least_orders
