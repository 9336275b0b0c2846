name: orders
description: Lists the orders of the last days. Replace the query with read_sql or read_file.
owner: data-team
tags: [sales, daily]
schedule: '0 2 * * *'
operator_defaults: { retries: 2, timeout: 10m }
dag:
  operator_details:
    recent:
      algo_name: sql
      params:
        query: |
          SELECT DATE ${{ run.due_date.minus_1d }} - n::INTEGER AS day, 10 * (n + 1) AS amount
          FROM range(${{ vars.days }}) AS days(n)
