-- compatible: adds the columns of a run that replaces another. Earlier runs keep null, and behave as before.

ALTER TABLE "runs" ADD COLUMN "original_id" uuid;--> statement-breakpoint
ALTER TABLE "runs" ADD COLUMN "original_trigger" text;--> statement-breakpoint
ALTER TABLE "runs" ADD COLUMN "covers_original" boolean;--> statement-breakpoint
CREATE INDEX "runs_replacements" ON "runs" USING btree ("original_id","created_at","id") WHERE "runs"."covers_original";--> statement-breakpoint

-- As in 0030, except that a replacement is whole if it runs or reuses every operator.
CREATE OR REPLACE FUNCTION is_whole_run(p_run runs) RETURNS boolean
LANGUAGE plpgsql IMMUTABLE
AS $$
BEGIN
	RETURN NOT p_run.is_draft AND p_run.parent_id IS NULL
		AND coalesce(p_run.covers_original, NOT p_run.selection ?| ARRAY['from', 'to', 'only'], true);
END
$$;

-- Releases the schedule that waits for the original, as the original's own success would.
CREATE FUNCTION release_original() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	DELETE FROM schedule_blockers b WHERE b.dag_id = NEW.dag_id AND b.run_id = NEW.original_id;
	RETURN NULL;
END
$$;
CREATE CONSTRAINT TRIGGER run_succeeded_as_replacement AFTER UPDATE OF state ON "runs" INITIALLY DEFERRED FOR EACH ROW
	WHEN (NEW.state = 'succeeded' AND NEW.covers_original)
	EXECUTE FUNCTION release_original();

-- As in 0028, except that a replacement follows the rules of its original.
CREATE OR REPLACE FUNCTION hold_model_version() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
AS $$
DECLARE
	v_run runs;
	v_trigger text;
	v_reason text;
BEGIN
	SELECT * INTO v_run FROM runs r WHERE r.id = NEW.run_id;
	IF NOT FOUND OR v_run.moves_aliases THEN
		RETURN NEW;
	END IF;
	v_trigger := coalesce(v_run.parent ->> 'trigger', v_run.original_trigger, run_trigger(v_run.backfill_limit, v_run.submitted_by));
	IF v_run.is_draft THEN
		v_reason := 'draft';
	ELSIF v_trigger = 'backfill' OR NOT v_run.moves_aliases THEN
		v_reason := 'backfill';
	-- A scheduled run may be late or run again, and a partial run inherits its due time.
	ELSIF (v_trigger IN ('schedule', 'event') OR v_run.selection ?| ARRAY['from', 'only', 'reuse'] OR v_run.parent ? 'isPartial') AND EXISTS (
		SELECT 1 FROM model_versions v JOIN runs r ON r.id = v.run_id
		WHERE v.name = NEW.name AND r.dag_id = v_run.dag_id
			AND coalesce((r.context ->> 'due_at')::timestamptz, r.created_at) > (v_run.context ->> 'due_at')::timestamptz
			AND v.deployment -> 'held' IS NULL AND v.deployment ->> 'alias' IS NOT DISTINCT FROM NEW.alias
	) THEN
		v_reason := 'older_due_time';
	ELSE
		RETURN NEW;
	END IF;
	NEW.deployment := NEW.deployment
		|| jsonb_build_object('alias', NULL, 'held', jsonb_build_object('alias', NEW.alias, 'reason', v_reason));
	NEW.alias := NULL;
	-- commit_batch has already cleared the alias column of the version that keeps the alias.
	PERFORM mirror_model_aliases(NEW.name);
	RETURN NEW;
END
$$;
