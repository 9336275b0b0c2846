# The DAG in the picture of the grid. It fails on a few days.
name: nightly-limits
schedule: 0 2 * * *
dag:
  operator_rels:
    read: [{ target: active, target_index: 0 }]
    active: [{ target: check, target_index: 0 }]
    check: [{ target: by_education, target_index: 0 }, { target: by_age, target_index: 0 }]
    by_age: [describe]
  operator_details:
    read: { algo_name: read_file, params: { dataset: 40 } }
    active: { algo_name: sql, params: { query: 'SELECT * FROM t1 WHERE BILL_AMT1 > 0' } }
    check:
      algo_name: sql
      params:
        query: >-
          SELECT * FROM t1 WHERE CASE WHEN ${{ run.due_date.day }}::int IN (9, 17, 18, 26)
          THEN error('the exchange rates have not arrived') ELSE true END
    by_education:
      { algo_name: sql, params: { query: 'SELECT EDUCATION, avg(LIMIT_BAL) AS mean FROM t1 GROUP BY 1' } }
    by_age: { algo_name: sql, params: { query: 'SELECT AGE, avg(LIMIT_BAL) AS mean FROM t1 GROUP BY 1' } }
    describe: { algo_name: describe }
