name: dbt-shop
