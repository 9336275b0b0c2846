-- compatible: a model version is also held if it would displace the version of a later run. No row changes.

-- A run by hand may store no due time, so a run is also as old as its parent, its original and the run that it reuses.
-- A due time in the future does not make a run later than those that are created after it.
CREATE FUNCTION run_due_at(p_run_id uuid) RETURNS timestamptz
LANGUAGE sql STABLE
SET enable_seqscan = off
AS $$
	WITH RECURSIVE origins (id, at) AS (
		SELECT p_run_id, NULL::timestamptz
		UNION
		SELECT r.* FROM origins o CROSS JOIN LATERAL (
			SELECT coalesce(parent_id, original_id, (selection ->> 'reuse')::uuid),
				least((context ->> 'due_at')::timestamptz, created_at)
			FROM runs WHERE id = o.id LIMIT 1
		) r
	)
	SELECT min(at) FROM origins
$$;

-- A new version displaces the holder of its alias. Without a champion, it also displaces the newest version, but that must
-- not cost it its alias if two DAGs deploy one model side by side. The caller holds the lock of the row in "models".
CREATE FUNCTION displaces_later_version(p_name text, p_alias text, p_run runs) RETURNS boolean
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
	RETURN coalesce(greatest(run_due_at(v_holder), run_due_at(v_newest)) > run_due_at(p_run.id), false);
END
$$;

-- As in 0036, with the rule above for every kind of run.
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
	ELSIF displaces_later_version(NEW.name, NEW.alias, v_run) THEN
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
