-- compatible: scheduling pools, and the pool and priority of a submission. Schedulers of the version before ignore them.

CREATE TABLE "pools" (
	"name" text PRIMARY KEY NOT NULL,
	"weight" double precision NOT NULL,
	"min_share" integer NOT NULL,
	"mode" text NOT NULL,
	"max_running" integer,
	CONSTRAINT "pools_weight" CHECK ("pools"."weight" > 0),
	CONSTRAINT "pools_min_share" CHECK ("pools"."min_share" >= 0),
	CONSTRAINT "pools_mode" CHECK ("pools"."mode" in ('fifo', 'fair')),
	CONSTRAINT "pools_max_running" CHECK ("pools"."max_running" >= 0)
);
--> statement-breakpoint
ALTER TABLE "runs" ADD COLUMN "pool" text;--> statement-breakpoint
ALTER TABLE "runs" ADD COLUMN "priority" integer;