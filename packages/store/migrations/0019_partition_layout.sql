-- compatible: a new table and two columns with defaults; the new check holds until the number of partitions is changed
CREATE TABLE "partition_layout" (
	"id" smallint PRIMARY KEY NOT NULL,
	"count" smallint NOT NULL,
	"counts" smallint[] NOT NULL,
	CONSTRAINT "partition_layout_one_row" CHECK ("partition_layout"."id" = 1),
	CONSTRAINT "partition_layout_count" CHECK ("partition_layout"."count" between 1 and 128 and "partition_layout"."count" = any("partition_layout"."counts"))
);

ALTER TABLE "partitions" ADD COLUMN "aware_epoch" integer DEFAULT 0 NOT NULL;
ALTER TABLE "partitions" ADD COLUMN "requires_aware" boolean DEFAULT false NOT NULL;
ALTER TABLE "partitions" ADD CONSTRAINT "partitions_aware" CHECK (not "partitions"."requires_aware" or "partitions"."aware_epoch" = "partitions"."epoch");