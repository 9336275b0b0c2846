name: dbt-shop
edition: 2027
