-- compatible: adds a column that may be null, which older versions neither read nor write.

ALTER TABLE "runs" ADD COLUMN "trace_context" jsonb;
