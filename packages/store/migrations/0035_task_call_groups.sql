-- compatible: adds the group of a call as a column, to find the members of a group. Earlier calls keep null.

ALTER TABLE "task_calls" ADD COLUMN "group_id" text COLLATE "C";--> statement-breakpoint
CREATE INDEX "task_calls_group" ON "task_calls" USING btree ("group_id") WHERE "task_calls"."group_id" is not null;
