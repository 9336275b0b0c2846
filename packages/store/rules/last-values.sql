-- The values that successful runs leave for the last_value operators of later ones.

-- The due time that a backfill, a replacement, a child of one, or a later attempt goes back to. Null for any other run.
CREATE FUNCTION repeated_due_at(p_run runs, p_attempt int) RETURNS timestamptz
LANGUAGE sql STABLE
AS $$
	SELECT run_due_at(p_run.id) WHERE p_attempt > 1 OR EXISTS (
		SELECT 1 FROM unnest(list_ancestry(p_run)) r
		WHERE r.original_id IS NOT NULL OR r.backfill_limit IS NOT NULL OR r.inherited ? 'isBackfill'
	)
$$;

-- The twin of valuesOf in packages/core.
CREATE FUNCTION values_of(p_result jsonb) RETURNS jsonb
LANGUAGE sql STABLE
AS $$
	SELECT coalesce(p_result -> 'hiddenMetrics', p_result -> 'metrics', '{}')
		|| CASE WHEN returned IS NULL THEN '{}' ELSE jsonb_build_object('result', returned) END
		|| CASE WHEN jsonb_typeof(returned) = 'object' THEN returned ELSE '{}' END
		|| coalesce(p_result -> 'values', '{}')
	FROM jsonb_path_query_first(p_result, '$.returned ? (@.isCutOff == false).value') returned
$$;

-- A run without the value, or with null, leaves the earlier value in force. A rerun keeps its run's place in the order.
CREATE FUNCTION keep_last_values() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_pair record;
BEGIN
	PERFORM FROM dag_versions v WHERE v.dag_id = NEW.dag_id AND v.version = NEW.dag_version AND v.has_last_values;
	IF NOT FOUND THEN
		RETURN NULL;
	END IF;
	FOR v_pair IN
		SELECT (reader ->> 'ordinal')::int AS reader, reader #>> '{params,operator}' AS id, reader #>> '{params,name}' AS name,
			jsonb_path_query_first(v.plan, '$.operators[*] ? (@.id == $operator).ordinal', reader -> 'params')::int AS source
		FROM dag_versions v, jsonb_path_query(v.plan, '$.operators[*] ? (@.algoName == "algo_local_last_value")') reader
		WHERE v.dag_id = NEW.dag_id AND v.version = NEW.dag_version
	LOOP
		EXIT WHEN EXISTS (SELECT 1 FROM unnest(list_ancestry(NEW)) r WHERE r.parent_id IS NULL AND NOT is_whole_run(r));
		INSERT INTO last_values (run_id, ordinal, dag_id, operator_id, name, key, due_at, read_at, as_of, value, values_form, is_sensitive)
		SELECT NEW.id, r.ordinal, NEW.dag_id, v_pair.id, v_pair.name, r.result #>> '{values,key}', run_due_at(NEW.id), r.finished_at,
			coalesce(repeated_due_at(NEW, r.attempt), r.finished_at), kept, s.result -> 'values_form', s.sensitivity IS NOT DISTINCT FROM 'all'
		FROM operator_tasks r, operator_tasks s, values_of(s.result) offered,
			coalesce(offered -> v_pair.name, offered #> string_to_array(v_pair.name, '.')) kept
		WHERE r.run_id = NEW.id AND r.ordinal = v_pair.reader AND r.state = 'succeeded' AND r.result -> 'values' ? 'key'
			AND s.run_id = NEW.id AND s.ordinal = v_pair.source AND s.state = 'succeeded' AND kept <> 'null'
		ON CONFLICT ON CONSTRAINT last_values_pkey DO UPDATE SET
			key = excluded.key, value = excluded.value, values_form = excluded.values_form, is_sensitive = excluded.is_sensitive;
	END LOOP;
	RETURN NULL;
END
$$;

-- It is deferred, because a batch writes its tasks after its heads. A run that can refer to a value has a context.
CREATE CONSTRAINT TRIGGER run_left_values AFTER UPDATE OF state ON "runs" INITIALLY DEFERRED FOR EACH ROW
	WHEN (NEW.state = 'succeeded' AND NEW.context IS NOT NULL) EXECUTE FUNCTION keep_last_values();

-- A deleted run takes only the values before its own with it, so retention never resets a cursor.
CREATE FUNCTION prune_last_values() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	DELETE FROM last_values earlier USING (
		SELECT v.dag_id, v.operator_id, v.name, v.key, max(v.as_of) AS as_of
		FROM last_values v WHERE v.run_id = ANY (ARRAY(SELECT id FROM deleted)) GROUP BY 1, 2, 3, 4
	) kept
	WHERE (earlier.dag_id, earlier.operator_id, earlier.name, earlier.key) = (kept.dag_id, kept.operator_id, kept.name, kept.key)
		AND earlier.as_of < kept.as_of;
	RETURN NULL;
END
$$;

CREATE TRIGGER runs_deleted_with_values AFTER DELETE ON "runs" REFERENCING OLD TABLE AS deleted
	FOR EACH STATEMENT EXECUTE FUNCTION prune_last_values();
