-- compatible: adds the tables of the task history.
--
-- Differs from src/schema in two ways that drizzle cannot express:
-- - indexed text is compared by bytes, which is much faster than by locale;
-- - autovacuum runs early, because searches read only the index where pages are marked all-visible.

CREATE TABLE "task_calls" (
	"changed_at" timestamp(3) with time zone NOT NULL,
	"revoked_at" timestamp(3) with time zone,
	"retry_claimed_until" timestamp(3) with time zone,
	"due_at" timestamp(3) with time zone,
	"expires_at" timestamp(3) with time zone,
	"runtime_ms" double precision,
	"wait_ms" double precision,
	"has_ended" boolean NOT NULL,
	"is_retried" boolean DEFAULT false NOT NULL,
	"task_id" text COLLATE "C" PRIMARY KEY NOT NULL,
	"state" text COLLATE "C" NOT NULL,
	"name" text COLLATE "C",
	"queue" text COLLATE "C",
	"worker" text COLLATE "C",
	"error_type" text COLLATE "C",
	"error_text" text COLLATE "C",
	"root_id" text COLLATE "C",
	"parent_id" text COLLATE "C",
	"retry_id" text,
	"reports" text NOT NULL,
	"message" text
) WITH (autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_insert_scale_factor = 0.05);

CREATE TABLE "unrecorded_task_calls" (
	"minute" timestamp(3) with time zone NOT NULL,
	"latest_at" timestamp(3) with time zone NOT NULL,
	"calls" bigint NOT NULL,
	"name" text COLLATE "C" NOT NULL,
	"queue" text COLLATE "C" NOT NULL,
	"worker" text COLLATE "C" NOT NULL,
	"batches" integer[] NOT NULL,
	CONSTRAINT "unrecorded_task_calls_pkey" PRIMARY KEY("minute","name","queue","worker")
);

CREATE INDEX "task_calls_search" ON "task_calls" USING btree ("changed_at","task_id","state","name","queue","worker","is_retried","error_type","error_text","runtime_ms","wait_ms");
CREATE INDEX "task_calls_due" ON "task_calls" USING btree ("name","due_at") WHERE "task_calls"."due_at" is not null;
CREATE INDEX "task_calls_expiring" ON "task_calls" USING btree ("expires_at") WHERE "task_calls"."expires_at" is not null;
CREATE INDEX "task_calls_revoked" ON "task_calls" USING btree ("revoked_at") WHERE "task_calls"."revoked_at" is not null and not "task_calls"."has_ended";
CREATE INDEX "task_calls_root" ON "task_calls" USING btree ("root_id") WHERE "task_calls"."root_id" is not null;
CREATE INDEX "task_calls_parent" ON "task_calls" USING btree ("parent_id") WHERE "task_calls"."parent_id" is not null;
