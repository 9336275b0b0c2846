# Score all clients every night with the current champion. `celeriac init promote` trains one.
# Data: every tenth client of UCI 350 (I-Cheng Yeh, 2009), CC BY 4.0.
name: credit-nightly
schedule: { cron: 0 2 * * *, timezone: UTC, overlap: skip }
dag:
  operator_rels:
    clients: [score]
    champion: [score]
  operator_details:
    clients: # or read_sql, for the rows that are in your database tonight
      algo_name: read_file
      params: { path: nightly.csv }
    champion: # each run records the version that the alias names when it starts
      algo_name: load_model
      params: { model: credit@champion }
    score: # takes raw rows and keeps their columns; add write_sql after it to store the scores
      algo_name: predict
