-- compatible: adds the tags of a call as a column, to find calls by tag. Earlier calls keep null.

ALTER TABLE "task_calls" ADD COLUMN "tags" text[] COLLATE "C";--> statement-breakpoint
CREATE INDEX "task_calls_tags" ON "task_calls" USING gin ("tags") WHERE "task_calls"."tags" is not null;
