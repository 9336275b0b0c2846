-- Facts about a run and its operators that other rules and queries share.

-- What started a run. It is derived, so it is also right for the runs of earlier versions.
CREATE FUNCTION run_trigger(p_backfill_limit int, p_submitted_by text) RETURNS text
LANGUAGE sql IMMUTABLE
AS $$
	SELECT CASE
		WHEN p_backfill_limit IS NOT NULL THEN 'backfill'
		WHEN p_submitted_by LIKE 'schedule:%' THEN 'schedule'
		ELSE 'hand'
	END
$$;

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

-- The success of a draft, a partial run or a child run causes nothing.
-- A replacement is whole if it runs or reuses every operator.
CREATE FUNCTION is_whole_run(p_run runs) RETURNS boolean
LANGUAGE plpgsql IMMUTABLE
AS $$
BEGIN
	RETURN NOT p_run.is_draft AND p_run.parent_id IS NULL
		AND coalesce(p_run.covers_original, NOT p_run.selection ?| ARRAY['from', 'to', 'only'], true);
END
$$;

-- Whether operators were skipped and none did any work. Conditions and clean-ups are no work.
CREATE FUNCTION skipped_all_work(p_run runs) RETURNS boolean
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
BEGIN
	IF NOT EXISTS (SELECT 1 FROM operator_tasks t WHERE t.run_id = p_run.id AND t.state = 'skipped') THEN
		RETURN false;
	END IF;
	RETURN NOT EXISTS (
		SELECT 1 FROM dag_versions v, jsonb_array_elements(v.plan -> 'operators') AS o (operator)
		WHERE v.dag_id = p_run.dag_id AND v.version = p_run.dag_version
			AND NOT o.operator ? 'condition' AND o.operator ->> 'triggerRule' IS DISTINCT FROM 'finally'
			AND (SELECT t.state FROM operator_tasks t WHERE t.run_id = p_run.id AND t.ordinal = (o.operator ->> 'ordinal')::int) = 'succeeded'
	);
END
$$;

-- The run, followed by its ancestors.
CREATE FUNCTION list_ancestry(p_run runs) RETURNS runs[]
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
DECLARE
	v_runs runs[] := ARRAY[p_run];
BEGIN
	WHILE p_run.parent_id IS NOT NULL LOOP
		SELECT * INTO p_run FROM runs r WHERE r.id = p_run.parent_id;
		EXIT WHEN NOT FOUND;
		v_runs := v_runs || p_run;
	END LOOP;
	RETURN v_runs;
END
$$;

-- The id of an operator task. An item has the id of its operator, a dot and its index.
CREATE FUNCTION operator_id(p_plan jsonb, p_ordinal int, p_item jsonb) RETURNS text
LANGUAGE sql IMMUTABLE
AS $$
	SELECT (p_plan -> 'operators' -> coalesce((p_item ->> 'of')::int, p_ordinal) ->> 'id')
		|| coalesce('.' || (p_item ->> 'index'), '')
$$;

CREATE FUNCTION record_item_failure() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	INSERT INTO item_failures (run_id, ordinal, finished_at) VALUES (NEW.run_id, NEW.ordinal, NEW.finished_at)
	ON CONFLICT ON CONSTRAINT item_failures_pkey DO UPDATE SET finished_at = excluded.finished_at;
	RETURN NULL;
END
$$;

-- Most operators have no wait, so their results are never searched.
CREATE TRIGGER items_failed AFTER UPDATE OF state ON "operator_tasks" FOR EACH ROW
	WHEN (NEW.wait IS NOT NULL AND NEW.state = 'succeeded' AND NEW.result @> '{"warnings": [{"code": "items_failed"}]}')
	EXECUTE FUNCTION record_item_failure();
