-- Synthetic orders for churn.ipynb, in PostgreSQL. Churn depends on the amount and on two public holidays.
SELECT setseed(0.5);

CREATE TABLE orders AS
SELECT *, (random() < CASE WHEN amount < 25 OR to_char(ordered_on, 'MM-DD') IN ('05-01', '10-03') THEN 0.9 ELSE 0.05 END)::int AS churned
FROM (
  SELECT
    id,
    id % 400 AS customer_id,
    round(random()::numeric * 100, 2) AS amount,
    (ARRAY['2025-03-12', '2025-05-01', '2025-06-17', '2025-08-05', '2025-10-03', '2025-11-20', '2025-12-02']::date[])[1 + id % 7] AS ordered_on
  FROM generate_series(1, 2000) AS id
) AS drawn;
