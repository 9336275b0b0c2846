name: revenue
dag:
  operator_details:
    build:
      command: { connection: dbt, folder: ../shop, args: [build], keep: [target/run_results.json] }
      retries: 2
      lock: shop
