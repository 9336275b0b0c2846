-- compatible: earlier schedulers ignore the new columns, and never publish a negative version
ALTER TABLE "dag_versions" DROP CONSTRAINT "dag_versions_version";--> statement-breakpoint
ALTER TABLE "dag_versions" ADD COLUMN "publications" jsonb;--> statement-breakpoint
ALTER TABLE "dags" ADD COLUMN "draft_count" integer DEFAULT 0 NOT NULL;--> statement-breakpoint
ALTER TABLE "dag_versions" ADD CONSTRAINT "dag_versions_version" CHECK ("dag_versions"."version" <> 0);--> statement-breakpoint
CREATE FUNCTION number_first_version() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	NEW.version := 1;
	RETURN NEW;
END
$$;--> statement-breakpoint
CREATE TRIGGER first_version_numbered BEFORE INSERT ON "dag_versions" FOR EACH ROW
	WHEN (NEW.version < 1 AND NEW.content_hash NOT LIKE 'draft-%') EXECUTE FUNCTION number_first_version();--> statement-breakpoint
CREATE FUNCTION point_to_first_version() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	NEW.latest_version := 1;
	RETURN NEW;
END
$$;--> statement-breakpoint
CREATE TRIGGER dag_first_version BEFORE UPDATE OF "latest_version" ON "dags" FOR EACH ROW
	WHEN (NEW.latest_version < 1 AND NEW.latest_at <> OLD.latest_at) EXECUTE FUNCTION point_to_first_version();
