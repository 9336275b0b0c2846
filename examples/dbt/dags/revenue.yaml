name: revenue
dag:
  operator_details:
    build:
      command: { connection: dbt, folder: ../shop, args: [build] }
