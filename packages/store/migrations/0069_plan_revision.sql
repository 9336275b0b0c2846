-- compatible: notes in each plan which defaults it was compiled with, so that nothing reads a document's edition. Earlier schedulers ignore it.

CREATE TABLE "unscreened_bundles" (
	"id" text PRIMARY KEY NOT NULL
);
--> statement-breakpoint
ALTER TABLE "dag_versions" ADD COLUMN "source_changes" jsonb;--> statement-breakpoint
CREATE INDEX "dag_versions_changed" ON "dag_versions" USING btree ("dag_id","version") WHERE "dag_versions"."source_changes" <> '[]';--> statement-breakpoint
UPDATE "dag_versions" SET "plan" = "plan" || '{"revision": 1}'
WHERE "document" -> 'edition' = '2027' OR "document" -> 'dag' -> 'edition' = '2027';--> statement-breakpoint
INSERT INTO "unscreened_bundles"
SELECT DISTINCT jsonb_path_query("plan", '$.operators[*].params.bundle ? (@.type() == "string")') #>> '{}'
FROM "dag_versions" WHERE NOT "plan" ? 'revision';
