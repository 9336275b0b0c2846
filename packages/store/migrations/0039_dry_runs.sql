-- compatible: adds a column with a default. Earlier runs are not dry runs.

ALTER TABLE "runs" ADD COLUMN "is_dry_run" boolean DEFAULT false NOT NULL;
