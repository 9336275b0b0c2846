-- Steps that wait for a person's decision.

CREATE FUNCTION copy_approval_steps() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	INSERT INTO approval_steps (dag_id, dag_version, ordinal, operator_id, role, targets, timeout_ms)
	SELECT NEW.dag_id, NEW.version, (o ->> 'ordinal')::int, o ->> 'id', o #>> '{wait,role}', o #> '{wait,notify}',
		(o ->> 'timeoutMs')::float8
	FROM jsonb_path_query(NEW.plan, '$.operators[*] ? (@.wait.kind == "approval")') o;
	RETURN NULL;
END
$$;

CREATE TRIGGER version_registered AFTER INSERT ON "dag_versions" FOR EACH ROW
	WHEN (NEW.plan_format > 1) EXECUTE FUNCTION copy_approval_steps();

-- The id derives from the attempt, so each attempt asks once. Drafts notify nobody.
CREATE FUNCTION ask_for_approval() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_now timestamptz := date_trunc('milliseconds', now());
BEGIN
	-- This is not in the trigger's WHEN, which PostgreSQL parses for every commit of the engine.
	IF NEW.state <> 'waiting' OR NEW.attempt = OLD.attempt OR NEW.item IS NOT NULL THEN
		RETURN NULL;
	END IF;
	INSERT INTO notifications (id, run_id, event, target, run, state, attempts, created_at, next_attempt_at)
	SELECT md5(concat_ws('/', r.id, NEW.ordinal, NEW.attempt, t.name))::uuid, r.id, 'approval', t.name,
		notified_run(r) || jsonb_build_object('approval', jsonb_build_object(
			'operatorId', s.operator_id, 'attempt', NEW.attempt,
			'question', NEW.wait ->> 'note', 'role', s.role, 'deadlineAt', (NEW.wait ->> 'since')::float8 + s.timeout_ms
		)),
		'pending', 0, v_now, v_now
	FROM runs r
	JOIN approval_steps s ON s.dag_id = r.dag_id AND s.dag_version = r.dag_version AND s.ordinal = NEW.ordinal
	CROSS JOIN LATERAL jsonb_array_elements_text(s.targets) AS t(name)
	WHERE r.id = NEW.run_id AND NOT r.is_draft
	ON CONFLICT (id) DO NOTHING;
	RETURN NULL;
END
$$;

-- Of all waits, only an approval and a child run have neither a time nor items. An approval is never an item.
CREATE TRIGGER wait_begun AFTER UPDATE ON "operator_tasks" FOR EACH ROW
	WHEN (NOT NEW.wait ?| '{until,items}')
	EXECUTE FUNCTION ask_for_approval();
