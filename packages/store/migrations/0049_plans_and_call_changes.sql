-- compatible: adds a table, and moves the unchanged rule for held versions into a function that plans can call

CREATE TABLE "call_changes" (
	"id" text PRIMARY KEY NOT NULL,
	"owner" text NOT NULL,
	"report" jsonb NOT NULL,
	"is_stopped" boolean DEFAULT false NOT NULL,
	"saved_at" timestamp(3) with time zone NOT NULL
);
--> statement-breakpoint
CREATE INDEX "call_changes_saved" ON "call_changes" USING btree ("saved_at");
--> statement-breakpoint
CREATE OR REPLACE FUNCTION displaces_later_version(p_name text, p_alias text, p_run runs) RETURNS boolean
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_sort = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $$
DECLARE
	v_holder uuid;
	v_newest uuid;
BEGIN
	SELECT v.run_id INTO v_holder FROM model_versions v
	WHERE v.name = p_name AND v.version = (SELECT a.version FROM model_aliases a WHERE a.name = p_name AND a.alias = p_alias);
	IF NOT EXISTS (SELECT 1 FROM model_aliases a WHERE a.name = p_name AND a.alias = 'champion') THEN
		SELECT v.run_id INTO v_newest FROM model_versions v
		WHERE v.name = p_name AND v.archived_at IS NULL AND v.deployment -> 'held' IS NULL
		ORDER BY v.version DESC LIMIT 1;
		IF p_alias IS NOT NULL AND NOT EXISTS (SELECT 1 FROM runs r WHERE r.id = v_newest AND r.dag_id = p_run.dag_id) THEN
			v_newest := NULL;
		END IF;
	END IF;
	RETURN coalesce(greatest(run_due_at(v_holder), run_due_at(v_newest)) > least(
		(p_run.context ->> 'due_at')::timestamptz, p_run.created_at,
		run_due_at(coalesce(p_run.parent_id, p_run.original_id, (p_run.selection ->> 'reuse')::uuid))
	), false);
END
$$;
--> statement-breakpoint
CREATE OR REPLACE FUNCTION find_hold_reason(p_name text, p_alias text, p_run runs) RETURNS text
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
AS $$
DECLARE
	v_trigger text;
BEGIN
	IF p_run.moves_aliases THEN
		RETURN NULL;
	END IF;
	v_trigger := coalesce(p_run.parent ->> 'trigger', p_run.original_trigger, run_trigger(p_run.backfill_limit, p_run.submitted_by));
	IF p_run.is_draft THEN
		RETURN 'draft';
	ELSIF v_trigger = 'backfill' OR NOT p_run.moves_aliases THEN
		RETURN 'backfill';
	-- A scheduled run may be late or run again, and a partial run inherits its due time.
	ELSIF (v_trigger IN ('schedule', 'event') OR p_run.selection ?| ARRAY['from', 'only', 'reuse'] OR p_run.parent ? 'isPartial') AND EXISTS (
		SELECT 1 FROM model_versions v JOIN runs r ON r.id = v.run_id
		WHERE v.name = p_name AND r.dag_id = p_run.dag_id
			AND coalesce((r.context ->> 'due_at')::timestamptz, r.created_at) > (p_run.context ->> 'due_at')::timestamptz
			AND v.deployment -> 'held' IS NULL AND v.deployment ->> 'alias' IS NOT DISTINCT FROM p_alias
	) THEN
		RETURN 'older_due_time';
	ELSIF displaces_later_version(p_name, p_alias, p_run) THEN
		RETURN 'older_due_time';
	END IF;
	RETURN NULL;
END
$$;
--> statement-breakpoint
CREATE OR REPLACE FUNCTION hold_model_version() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
AS $$
DECLARE
	v_reason text;
BEGIN
	SELECT find_hold_reason(NEW.name, NEW.alias, r) INTO v_reason FROM runs r WHERE r.id = NEW.run_id;
	IF v_reason IS NULL THEN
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
