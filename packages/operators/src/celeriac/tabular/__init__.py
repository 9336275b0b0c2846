"""Arrow tables: columns, statistics, CSV and Parquet. `artifacts` stores them as the outputs of operators."""
