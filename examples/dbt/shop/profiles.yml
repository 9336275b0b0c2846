shop:
  target: warehouse
  outputs:
    warehouse:
      type: duckdb
      path: "{{ env_var('SHOP_DATABASE') }}"
