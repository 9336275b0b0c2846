-- The live error of models.

-- Stores the days that `monitor_model` has measured, in the transaction that records its success. The operator knows only
-- the held-out error of its pinned version. The others get theirs here, by the rule of `find_held_out` in Python.
CREATE FUNCTION record_model_days() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_name text := NEW.result #>> '{model_days,name}';
BEGIN
	IF NEW.state <> 'succeeded' OR (OLD.state = 'succeeded' AND OLD.attempt = NEW.attempt) THEN
		RETURN NULL;
	END IF;
	PERFORM require_owner('model', v_name, m.team, d.team) FROM models m, runs r JOIN dags d ON d.id = r.dag_id
	WHERE m.name = v_name AND r.id = NEW.run_id;
	-- Batches take turns under the lock of written data sets, because two locks could be taken in opposite orders.
	PERFORM pg_advisory_xact_lock(hashtext('celeriac.written_datasets'));
	UPDATE model_days d SET is_withdrawn = true, is_worse = NULL, measured_at = coalesce(NEW.started_at, now())
	WHERE d.name = v_name AND d.day >= NEW.result #>> '{model_days,withdrawn_from}' AND d.measured_at <= coalesce(NEW.started_at, now());
	INSERT INTO model_days AS o (name, version, day, predictions, labels, loss, error, held_out, is_worse, metrics, measured_at)
	SELECT DISTINCT ON (g.version, g.day) v_name, g.version, g.day, g.predictions, g.labels, g.loss, g.error,
		coalesce(g.held_out, CASE
			WHEN v.metrics ? 'tp' AND v.classes -> 2 IS NOT NULL THEN NULL
			WHEN g.loss = 'error_rate' AND jsonb_typeof(v.metrics -> 'accuracy') = 'number' THEN 1 - (v.metrics ->> 'accuracy')::float8
			WHEN jsonb_typeof(v.metrics -> g.loss) = 'number' THEN (v.metrics ->> g.loss)::float8
		END),
		g.worse, g.metrics, coalesce(NEW.started_at, now())
	FROM jsonb_to_recordset(NEW.result #> '{model_days,days}') g (
		version int, day text, predictions bigint, labels bigint, loss text, error float8, held_out float8, worse boolean, metrics jsonb
	)
	CROSS JOIN LATERAL (
		SELECT m.deployment -> 'metrics' AS metrics, m.deployment -> 'classes' AS classes
		FROM model_versions m WHERE m.name = v_name AND m.version = g.version FOR KEY SHARE
	) v
	ON CONFLICT (name, version, day) DO UPDATE SET
		predictions = excluded.predictions, labels = excluded.labels, loss = excluded.loss, error = excluded.error,
		held_out = coalesce(excluded.held_out, CASE WHEN o.loss = excluded.loss THEN o.held_out END),
		is_worse = coalesce(excluded.is_worse, o.is_worse), metrics = excluded.metrics, measured_at = excluded.measured_at,
		is_withdrawn = false
	WHERE o.measured_at <= excluded.measured_at AND (excluded.labels > 0 OR o.labels = 0);
	RETURN NULL;
END
$$;

CREATE TRIGGER model_days_measured AFTER UPDATE OF state ON "operator_tasks" FOR EACH ROW
	WHEN (NEW.result ? 'model_days')
	EXECUTE FUNCTION record_model_days();
