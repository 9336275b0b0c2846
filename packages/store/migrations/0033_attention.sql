-- compatible: adds a column that may be null, and two partial indexes.
--
-- Building an index reads its table once, and blocks writes to it meanwhile.

ALTER TABLE "pools" ADD COLUMN "paused_at" timestamp(3) with time zone;--> statement-breakpoint
CREATE INDEX "task_calls_failed" ON "task_calls" USING btree ("changed_at") WHERE "task_calls"."state" in ('failed', 'rejected') and not "task_calls"."is_retried";--> statement-breakpoint
CREATE INDEX "runs_failed" ON "runs" USING btree ("finished_at") WHERE "runs"."state" = 'failed' and not "runs"."is_draft" and "runs"."parent_id" is null;
