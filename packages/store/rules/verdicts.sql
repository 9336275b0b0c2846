-- The verdicts on scheduled runs. A scheduler finds them after the run has ended, because that reads the artifact store.

-- Unlike run_schedule_name, this also names the schedule of a manual firing, which covers no interval.
CREATE FUNCTION firing_schedule_name(p_run runs) RETURNS text
LANGUAGE sql STABLE
SET enable_seqscan = off
AS $$
	SELECT coalesce(nullif(run_schedule_name(p_run), ''), (
		SELECT substring(r.submitted_by FROM '^schedule:(.*)$') FROM runs r WHERE r.id = coalesce(p_run.original_id, p_run.id)
	), '')
$$;

-- A rerun withdraws the run from both lists until it succeeds again. A replacement withdraws the runs that it replaces.
CREATE FUNCTION queue_judgement() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	DELETE FROM unjudged_runs WHERE run_id = NEW.id;
	DELETE FROM doubtful_runs WHERE run_id = NEW.id;
	IF NEW.state <> 'succeeded' OR NOT is_whole_run(NEW) OR NEW.backfill_limit IS NOT NULL
		OR coalesce(NEW.inherited ? 'isBackfill', false) THEN
		RETURN NULL;
	END IF;
	IF NEW.original_id IS NOT NULL THEN
		DELETE FROM doubtful_runs WHERE run_id = ANY(NEW.original_id || ARRAY(
			SELECT r.id FROM runs r WHERE r.covers_original AND r.original_id = NEW.original_id AND r.created_at < NEW.created_at
		));
	END IF;
	INSERT INTO unjudged_runs (run_id, created_at) VALUES (NEW.id, NEW.created_at);
	RETURN NULL;
END
$$;

CREATE TRIGGER run_awaits_judgement AFTER UPDATE OF state ON "runs" FOR EACH ROW
	WHEN ((NEW.state = 'succeeded' OR OLD.state = 'succeeded')
		AND (NEW.submitted_by LIKE 'schedule:%' OR NEW.original_trigger IN ('schedule', 'event')))
	EXECUTE FUNCTION queue_judgement();

-- See `VerdictStore.recordJudgement`.
CREATE FUNCTION record_judgement(p_run_id uuid, p_run_version int, p_judgement jsonb) RETURNS boolean
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_run runs;
	v_first jsonb := p_judgement #> '{reported,0}';
	v_now timestamptz := date_trunc('milliseconds', now());
BEGIN
	-- The engine also locks a run before its operator tasks, so a rerun comes wholly before or after this.
	SELECT * INTO v_run FROM runs r WHERE r.id = p_run_id AND r.version = p_run_version FOR NO KEY UPDATE SKIP LOCKED;
	IF NOT FOUND OR NOT EXISTS (SELECT 1 FROM unjudged_runs WHERE run_id = p_run_id) THEN
		RETURN false;
	END IF;
	IF p_judgement -> 'history' <> 'null' THEN
		INSERT INTO output_histories AS h (dag_id, schedule_name, version, history)
		VALUES (v_run.dag_id, firing_schedule_name(v_run), 1, p_judgement -> 'history')
		ON CONFLICT ON CONSTRAINT output_histories_pkey DO UPDATE SET version = h.version + 1, history = excluded.history
		WHERE h.version = (p_judgement ->> 'historyVersion')::int;
		IF NOT FOUND THEN
			RETURN false;
		END IF;
	END IF;
	DELETE FROM unjudged_runs WHERE run_id = p_run_id;
	IF v_first IS NULL THEN
		RETURN true;
	END IF;
	UPDATE operator_tasks t SET result = jsonb_set(t.result, '{warnings}', coalesce(t.result #> '{warnings}', '[]') || a.added)
	FROM (
		SELECT (e ->> 'ordinal')::int AS ordinal, jsonb_agg(e - ARRAY['ordinal', 'operatorId', 'attempt'] ORDER BY place) AS added
		FROM jsonb_array_elements(p_judgement -> 'added') WITH ORDINALITY AS v (e, place) GROUP BY 1
	) a
	WHERE t.run_id = p_run_id AND t.ordinal = a.ordinal;
	INSERT INTO doubtful_runs (run_id, key, finished_at, operator_id, code, message)
	VALUES (p_run_id, p_judgement ->> 'key', v_run.finished_at, v_first ->> 'operatorId', v_first ->> 'code', left(v_first ->> 'message', 500));
	INSERT INTO notifications (id, run_id, event, target, run, state, attempts, created_at, next_attempt_at)
	SELECT gen_random_uuid(), p_run_id, 'doubt', t.name, notified_run(v_run) || jsonb_build_object('operators', to_jsonb(ARRAY(
		SELECT jsonb_build_object(
			'id', e -> 'operatorId', 'state', 'succeeded', 'attempt', e -> 'attempt', 'code', e -> 'code', 'message', left(e ->> 'message', 1000)
		)
		FROM jsonb_array_elements(p_judgement -> 'reported') e LIMIT 10
	))), 'pending', 0, v_now, v_now
	FROM (
		SELECT DISTINCT jsonb_array_elements_text(coalesce(v.notify -> 'doubt', '[]') || coalesce(n.rules -> 'doubt', '[]')) AS name
		FROM dag_versions v LEFT JOIN notification_defaults n ON n.id = 1
		WHERE v.dag_id = v_run.dag_id AND v.version = v_run.dag_version
	) t;
	RETURN true;
END
$$;
