-- compatible: allows one more kind, which is written only for an object store.

ALTER TABLE "file_removals" DROP CONSTRAINT "file_removals_kind";--> statement-breakpoint
ALTER TABLE "retention_marks" DROP CONSTRAINT "retention_marks_kind";--> statement-breakpoint
ALTER TABLE "file_removals" ADD CONSTRAINT "file_removals_kind" CHECK ("file_removals"."kind" in ('run', 'logs', 'artifacts', 'leftovers'));--> statement-breakpoint
ALTER TABLE "retention_marks" ADD CONSTRAINT "retention_marks_kind" CHECK ("retention_marks"."kind" in ('logs', 'artifacts', 'leftovers'));