-- compatible: a run records which part of its DAG was asked for. Schedulers of the version before leave the column empty.

ALTER TABLE "runs" ADD COLUMN "selection" jsonb;