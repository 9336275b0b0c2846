-- Which failed runs need a person.

-- A rerun overwrites the end of its run. If the rerun is cancelled, the earlier failure still stands.
-- A batch updates runs before their operator tasks, so these have not been reset yet.
CREATE FUNCTION record_rerun_failure() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	DELETE FROM rerun_failures WHERE run_id = OLD.id;
	IF OLD.state = 'failed' AND NOT OLD.is_draft AND OLD.parent_id IS NULL THEN
		INSERT INTO rerun_failures (run_id, failed_at, operators)
		SELECT OLD.id, OLD.finished_at, coalesce(jsonb_agg(f), '[]') FROM (
			SELECT ordinal, item - 'value' AS item, finished_at, is_rejection(error) AND OLD.stop -> 'isTimeout' IS NULL AS is_rejected,
				jsonb_build_object('code', error -> 'code', 'excType', error -> 'excType', 'message', left(error ->> 'message', 500)) AS error
			FROM operator_tasks WHERE run_id = OLD.id AND state = 'failed'
		) f;
	END IF;
	RETURN NULL;
END
$$;

CREATE TRIGGER run_restarted AFTER UPDATE OF state ON "runs" FOR EACH ROW
	WHEN (OLD.state IN ('failed', 'succeeded') AND NEW.state <> OLD.state)
	EXECUTE FUNCTION record_rerun_failure();

-- Whether an operator failed only by a person's decision: its own, or those in its child run.
CREATE FUNCTION is_rejection(p_error jsonb) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $$
BEGIN
	IF p_error ->> 'code' = 'TASK_CHILD_FAILED' AND p_error #>> '{details,run_id}' ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' THEN
		RETURN (
			SELECT coalesce(bool_and(is_rejection(t.error)), false)
			FROM runs r JOIN operator_tasks t ON t.run_id = r.id
			WHERE r.id = (p_error #>> '{details,run_id}')::uuid AND r.state = 'failed' AND r.stop -> 'isTimeout' IS NULL
				AND t.state = 'failed' AND t.error ->> 'code' <> 'TASK_ITEMS_FAILED'
		);
	END IF;
	RETURN p_error ->> 'code' IS NOT DISTINCT FROM 'TASK_REJECTED';
END
$$;
