-- compatible: adds a table and two triggers, and replaces queue_notifications. An earlier scheduler has no wording for the
-- event "approval": it sends nothing and logs an error, and a newer one delivers the notification when the claim has expired.

-- Takes all locks or none, as 0018 does, because schedulers lock these tables in several orders.
DO $$
BEGIN
	LOOP
		BEGIN
			SET LOCAL lock_timeout = '200ms';
			LOCK TABLE dag_versions, operator_tasks IN SHARE ROW EXCLUSIVE MODE;
			SET LOCAL lock_timeout TO DEFAULT;
			RETURN;
		EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
			PERFORM pg_sleep(0.2);
		END;
	END LOOP;
END
$$;

CREATE TABLE "approval_steps" (
	"dag_id" uuid NOT NULL,
	"dag_version" integer NOT NULL,
	"ordinal" integer NOT NULL,
	"operator_id" text NOT NULL,
	"role" text NOT NULL,
	"targets" jsonb NOT NULL,
	"timeout_ms" double precision,
	CONSTRAINT "approval_steps_pkey" PRIMARY KEY("dag_id","dag_version","ordinal")
);
ALTER TABLE "approval_steps" ADD CONSTRAINT "approval_steps_version" FOREIGN KEY ("dag_id","dag_version") REFERENCES "dag_versions"("dag_id","version") ON DELETE cascade ON UPDATE no action;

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

-- The part of a notification that describes the run itself.
CREATE FUNCTION notified_run(p_run runs) RETURNS jsonb
LANGUAGE sql STABLE
SET enable_seqscan = off
AS $$
	SELECT jsonb_build_object(
		'dag', d.name, 'dagVersion', p_run.dag_version, 'state', p_run.state, 'submittedBy', p_run.submitted_by,
		'dueAt', p_run.context ->> 'due_at', 'isPartial', coalesce(p_run.selection ?| ARRAY['from', 'to', 'only'], false),
		'createdAt', round(extract(epoch FROM p_run.created_at) * 1000),
		'finishedAt', round(extract(epoch FROM p_run.finished_at) * 1000),
		'operators', '[]'::jsonb
	) || jsonb_strip_nulls(jsonb_build_object(
		'isBackfill', CASE WHEN p_run.backfill_limit IS NOT NULL THEN true END,
		'isTimedOut', p_run.stop -> 'isTimeout',
		'parentRunId', p_run.parent_id
	))
	FROM dags d WHERE d.id = p_run.dag_id
$$;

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

-- As in 0020, with items, allowed failures, timeouts and child runs.
CREATE OR REPLACE FUNCTION queue_notifications(p_run runs, p_event text) RETURNS void
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_targets jsonb;
	v_run jsonb;
	v_allowed int[];
	v_now timestamptz := date_trunc('milliseconds', now());
	-- Runs with the same key share one notification per target.
	v_shared_key text;
BEGIN
	IF p_run.is_draft THEN
		RETURN;
	END IF;
	-- The installation hears of a child through its parent.
	SELECT coalesce(v.notify -> p_event, '[]') || coalesce(n.rules -> p_event, '[]') INTO v_targets
	FROM dag_versions v LEFT JOIN notification_defaults n ON n.id = 1 AND p_run.parent_id IS NULL
	WHERE v.dag_id = p_run.dag_id AND v.version = p_run.dag_version;
	IF v_targets = '[]' THEN
		RETURN;
	END IF;
	-- The end of a rerun is never shared, because somebody is waiting for it. A run ends for the first time with version 3,
	-- unless it times out; a rerun then shows in attempts from before its start.
	IF p_run.version <= 3 OR (p_run.stop ? 'isTimeout' AND NOT EXISTS (
		SELECT 1 FROM attempts a WHERE a.run_id = p_run.id AND a.finished_at < p_run.started_at
	)) THEN
		-- A rerun of the parent changes its start, so its new children are notified again.
		IF p_run.parent_id IS NOT NULL THEN
			v_shared_key := concat_ws('/', p_run.parent_id, p_run.dag_id, p_event, (
				SELECT extract(epoch FROM p.started_at) FROM runs p WHERE p.id = p_run.parent_id
			), '');
		ELSIF p_event = 'failure' THEN
			v_shared_key := p_run.backfill_id::text;
		END IF;
	END IF;
	SELECT ARRAY(
		SELECT jsonb_path_query(v.plan, '$.operators[*] ? (@.allowFailure == true).ordinal')::int
		FROM dag_versions v WHERE v.dag_id = p_run.dag_id AND v.version = p_run.dag_version AND v.plan_format > 1
	) INTO v_allowed;
	SELECT notified_run(p_run) || jsonb_build_object('operators', to_jsonb(ARRAY(
		SELECT jsonb_build_object(
			'id', operator_id(v.plan, t.ordinal, t.item), 'state', t.state, 'attempt', t.attempt,
			'code', t.error ->> 'code', 'message', left(t.error ->> 'message', 1000)
		)
		FROM (
			SELECT o.ordinal, o.item, o.state, o.attempt, o.error FROM operator_tasks o
			WHERE o.run_id = p_run.id AND CASE o.state
				WHEN 'failed' THEN coalesce((o.item ->> 'of')::int, o.ordinal) <> ALL(v_allowed)
				WHEN 'cancelled' THEN p_run.stop ? 'isTimeout' AND o.ready_at IS NOT NULL
				ELSE o.state <> 'pending' AND o.finished_at IS NULL
			END
			ORDER BY o.ordinal LIMIT 10
		) t
	))) INTO v_run
	FROM dag_versions v WHERE v.dag_id = p_run.dag_id AND v.version = p_run.dag_version;
	INSERT INTO notifications (id, run_id, event, target, run, state, attempts, created_at, next_attempt_at)
	SELECT coalesce(md5(v_shared_key || t.name)::uuid, gen_random_uuid()),
		p_run.id, p_event, t.name, v_run, 'pending', 0, v_now, v_now
	FROM (SELECT DISTINCT jsonb_array_elements_text(v_targets) AS name) t
	ON CONFLICT (id) DO NOTHING;
END
$$;
