-- compatible: adds a column with a default, an index, functions and a trigger. Only schedules with both due times and sources hold firings, and older releases cannot create those.

ALTER TABLE "schedule_firings" ADD COLUMN "is_held" boolean DEFAULT false NOT NULL;

ALTER TABLE "schedule_firings" ADD CONSTRAINT "schedule_firings_held" CHECK (not "is_held" or "state" <> 'started');

CREATE INDEX "schedule_firings_ready" ON "schedule_firings" USING btree ("schedule_id", "due_at", "id") WHERE "state" = 'waiting' and not "is_held";

CREATE FUNCTION owes_interval(p_schedule schedules, p_start timestamptz, p_end timestamptz) RETURNS boolean
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
DECLARE
	v_middle timestamptz := p_start + (p_end - p_start) / 2;
BEGIN
	RETURN p_end > least(p_schedule.created_at, p_schedule.anchor_at) AND NOT EXISTS (
		SELECT 1 FROM covered_intervals c WHERE c.schedule_name = p_schedule.name AND c.end_at > v_middle AND c.start_at <= v_middle
	);
END
$$;

CREATE OR REPLACE FUNCTION cover_interval() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_name text := run_schedule_name(NEW);
	v_start timestamptz := NEW.context ->> 'interval_start';
	v_end timestamptz := NEW.context ->> 'interval_end';
BEGIN
	-- An empty name is extraRunMark in packages/core.
	IF v_name = '' OR v_start >= v_end OR NOT is_whole_run(NEW) THEN
		RETURN NULL;
	END IF;
	PERFORM write_events(ARRAY[s.id], 'coverage', jsonb_build_object('times', NEW.context - 'parameters' - 'form'))
	FROM unnest(list_dag_names(NEW.dag_id)) n CROSS JOIN LATERAL (
		SELECT f.id FROM schedules f
		WHERE f.after_enabled IS NOT NULL AND f.spec -> 'after' @> jsonb_build_array(jsonb_build_object('dag', n))
			AND f.after_enabled AND f.spec ?| ARRAY['cron', 'every', 'solar']
		OFFSET 0
	) s
	WHERE OLD.state <> 'succeeded' OR NEW.finished_at <> OLD.finished_at;
	IF v_name IS NULL THEN
		RETURN NULL;
	END IF;
	WITH merged AS (
		DELETE FROM covered_intervals c
		WHERE c.schedule_name = v_name AND c.dag_id = NEW.dag_id AND c.end_at = ANY (ARRAY(
			SELECT n.end_at FROM covered_intervals n
			WHERE n.schedule_name = v_name AND n.dag_id = NEW.dag_id AND n.end_at >= v_start AND n.start_at <= v_end
			FOR UPDATE SKIP LOCKED
		))
		RETURNING c.start_at, c.end_at
	)
	SELECT least(v_start, min(m.start_at)), greatest(v_end, max(m.end_at)) INTO v_start, v_end FROM merged m;
	INSERT INTO covered_intervals AS c (schedule_name, dag_id, start_at, end_at) VALUES (v_name, NEW.dag_id, v_start, v_end)
	ON CONFLICT ON CONSTRAINT covered_intervals_pkey DO UPDATE SET start_at = least(c.start_at, excluded.start_at);
	RETURN NULL;
END
$$;

CREATE OR REPLACE FUNCTION find_listeners(p_kind text, p_name jsonb, p_is_backfill boolean) RETURNS uuid[]
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
DECLARE
	v_sources jsonb := jsonb_build_array(
		jsonb_build_object(p_kind, p_name) || CASE WHEN p_is_backfill THEN '{"backfills": true}' ELSE '{}' END::jsonb
	);
BEGIN
	RETURN ARRAY(
		SELECT s.id FROM schedules s
		WHERE s.after_enabled IS NOT NULL AND s.spec -> 'after' @> v_sources
			AND s.after_enabled AND coalesce(s.end_at >= now(), true) AND NOT s.spec ?| ARRAY['cron', 'every', 'solar']
	);
END
$$;

CREATE OR REPLACE FUNCTION run_event_facts(p_run runs) RETURNS jsonb
LANGUAGE sql IMMUTABLE
AS $$
	SELECT jsonb_strip_nulls(jsonb_build_object(
		'runId', p_run.id, 'depth', p_run.event_depth,
		'isBackfill', CASE WHEN p_run.backfill_limit IS NOT NULL OR NOT p_run.moves_aliases THEN true END,
		'isExtra', CASE WHEN p_run.schedule_name = '' THEN true END
	))
$$;

CREATE FUNCTION find_run_listeners(p_name text, p_run runs) RETURNS uuid[]
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
DECLARE
	v_all uuid[] := find_listeners('dag', to_jsonb(p_name), false);
BEGIN
	IF cardinality(v_all) = 0 OR NOT run_event_facts(p_run) ? 'isBackfill' THEN
		RETURN v_all;
	END IF;
	RETURN ARRAY(
		SELECT unnest(find_listeners('dag', to_jsonb(p_name), true))
		UNION
		SELECT s.id FROM schedules s
		WHERE s.id = ANY (v_all) AND jsonb_array_length(jsonb_path_query_array(s.spec, '$.after[*].dag')) > 1
			AND owes_interval(s, (p_run.context ->> 'interval_start')::timestamptz, (p_run.context ->> 'due_at')::timestamptz)
	);
END
$$;

CREATE OR REPLACE FUNCTION announce_success() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_facts jsonb := run_event_facts(NEW);
	v_names text[];
	v_at text;
BEGIN
	DELETE FROM schedule_blockers b
	WHERE b.dag_id = NEW.dag_id AND (b.run_id = NEW.id OR (
		NEW.backfill_limit IS NOT NULL AND (NEW.context ->> 'due_at')::timestamptz = b.due_at
		AND NEW.context -> 'parameters' @> b.parameters AND is_whole_run(NEW)
	));
	-- A follower gets the event under the name that it uses, which may be a former one.
	v_names := ARRAY(
		SELECT n FROM unnest(list_dag_names(NEW.dag_id)) n
		WHERE cardinality(find_run_listeners(n, NEW)) > 0
	);
	IF cardinality(v_names) = 0 OR NOT is_whole_run(NEW) THEN
		RETURN NULL;
	END IF;
	IF skipped_all_work(NEW) THEN
		RETURN NULL;
	END IF;
	-- A run without a due time stands for the moment of its submission.
	v_at := to_char(NEW.created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"');
	v_facts := v_facts || jsonb_build_object(
		'times', coalesce(NEW.context - 'parameters', jsonb_build_object(
			'due_at', v_at, 'due_date', left(v_at, 10), 'interval_start', v_at, 'interval_end', v_at,
			'interval_date', left(v_at, 10)
		)),
		-- The last version that this run or a descendant wrote, although another run may have replaced it since.
		'datasets', to_jsonb(ARRAY(
			WITH RECURSIVE family AS (
				SELECT NEW.id AS id
				UNION ALL
				SELECT c.id FROM family f CROSS JOIN LATERAL (SELECT r.id FROM runs r WHERE r.parent_id = f.id OFFSET 0) c
			)
			SELECT DISTINCT ON (d.id) dataset_snapshot(d) || jsonb_build_object(
				'format', 'parquet', 'uri', w.facts -> 'uri', 'sha256', w.facts -> 'sha256', 'rename', '{}'::jsonb,
				'columns', w.facts -> 'columns', 'reading', NULL
			)
			FROM family f
			CROSS JOIN LATERAL (
				SELECT t.result -> 'written_dataset' AS facts, t.finished_at, t.ordinal FROM operator_tasks t
				WHERE t.run_id = f.id AND t.state = 'succeeded' AND t.result ? 'written_dataset'
				UNION ALL
				SELECT taken.value, t.finished_at, t.ordinal FROM operator_tasks t, jsonb_each(t.result #> '{datasets,written}') taken
				WHERE t.run_id = f.id
			) w
			JOIN datasets d ON d.id = (w.facts ->> 'id')::bigint
			ORDER BY d.id, w.finished_at DESC, w.ordinal DESC
		))
	);
	-- A beat of release 0.4.0 would fire on a backfill that the schedule has not asked for, but discards an unknown source.
	PERFORM write_events(asked, 'dag:' || n, v_facts), write_events(
		ARRAY(SELECT unnest(find_run_listeners(n, NEW)) EXCEPT SELECT unnest(asked)),
		'dag:', v_facts || jsonb_build_object('source', 'dag:' || n)
	) FROM unnest(v_names) n, find_listeners('dag', to_jsonb(n), v_facts ? 'isBackfill') asked;
	RETURN NULL;
END
$$;

CREATE OR REPLACE FUNCTION watch_run() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_own jsonb;
	v_defaults jsonb;
	v_due timestamptz;
BEGIN
	SELECT v.notify, (SELECT n.rules FROM notification_defaults n WHERE n.id = 1) INTO v_own, v_defaults
	FROM dag_versions v WHERE v.dag_id = NEW.dag_id AND v.version = NEW.dag_version;
	IF v_own IS NULL AND v_defaults IS NULL THEN
		RETURN NULL;
	END IF;
	DELETE FROM run_deadlines WHERE run_id = NEW.id RETURNING due_at INTO v_due;
	IF NEW.finished_at IS NULL THEN
		-- A new run keeps the deadline that has counted since its firing was due.
		IF TG_OP <> 'INSERT' OR v_due IS NULL THEN
			v_due := now() + coalesce(v_own ->> 'deadlineMs', v_defaults ->> 'deadlineMs')::float8 * interval '1 ms';
		END IF;
		-- The runs of a backfill are accepted together and are meant to wait, so nearly all of them would be late.
		INSERT INTO run_deadlines (run_id, due_at) SELECT NEW.id, v_due WHERE v_due IS NOT NULL AND NEW.backfill_limit IS NULL;
		RETURN NULL;
	END IF;
	IF v_due <= now() THEN
		PERFORM queue_notifications(NEW, 'deadline');
	END IF;
	IF NEW.state IN ('failed', 'succeeded') THEN
		PERFORM queue_notifications(NEW, CASE NEW.state WHEN 'failed' THEN 'failure' ELSE 'success' END);
	END IF;
	RETURN NULL;
END
$$;

CREATE FUNCTION find_schedule_rules(p_schedule schedules, OUT o_dag text, OUT o_version int, OUT o_rules jsonb)
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
DECLARE
	v_dag dags;
BEGIN
	IF p_schedule.target ->> 'dag' ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' THEN
		SELECT * INTO v_dag FROM dags d WHERE d.id = (p_schedule.target ->> 'dag')::uuid;
	END IF;
	IF v_dag.id IS NULL THEN
		SELECT * INTO v_dag FROM dags d WHERE d.name = p_schedule.target ->> 'dag';
	END IF;
	o_dag := coalesce(v_dag.name, p_schedule.target ->> 'dag', p_schedule.name);
	o_version := coalesce((
		SELECT v.version FROM dag_versions v WHERE v.dag_id = v_dag.id AND v.version = (p_schedule.target ->> 'version')::bigint
	), v_dag.latest_version, 0);
	SELECT v.notify INTO o_rules FROM dag_versions v WHERE v.dag_id = v_dag.id AND v.version = o_version;
END
$$;

CREATE FUNCTION notify_due_time(
	p_schedule_id uuid, p_id uuid, p_due_at timestamptz, p_created_at timestamptz, p_event text, p_code text, p_message text
) RETURNS void
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_now timestamptz := date_trunc('milliseconds', now());
	v_due text := to_char(p_due_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"');
	v_is_late boolean := p_event = 'deadline';
BEGIN
	INSERT INTO notifications (id, run_id, event, target, run, state, attempts, created_at, next_attempt_at)
	SELECT CASE WHEN v_is_late THEN md5(s.id || v_due || t.name)::uuid ELSE gen_random_uuid() END, p_id, p_event, t.name,
		jsonb_build_object(
			'dag', r.o_dag, 'dagVersion', r.o_version, 'state', CASE WHEN v_is_late THEN 'queued' ELSE 'failed' END,
			'submittedBy', 'schedule:' || s.name, 'dueAt', v_due, 'isPartial', false,
			'createdAt', round(extract(epoch FROM p_created_at) * 1000),
			'finishedAt', CASE WHEN NOT v_is_late THEN round(extract(epoch FROM v_now) * 1000) END,
			'operators', '[]'::jsonb,
			'firing', jsonb_build_object('schedule', s.name, 'code', p_code, 'message', left(coalesce(p_message, ''), 1000))
		), 'pending', 0, v_now, v_now
	FROM schedules s, find_schedule_rules(s) r, LATERAL (
		SELECT DISTINCT jsonb_array_elements_text(
			coalesce(r.o_rules -> p_event, '[]') || coalesce((SELECT n.rules -> p_event FROM notification_defaults n WHERE n.id = 1), '[]')
		) AS name
	) t
	WHERE s.id = p_schedule_id
	ON CONFLICT (id) DO NOTHING;
END
$$;

CREATE FUNCTION notify_missed_deadline(p_id uuid) RETURNS void
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_uncovered text := 'its sources have not covered its interval';
BEGIN
	-- A firing may become a run at any moment, so one statement looks for both.
	PERFORM (SELECT queue_notifications(r, 'deadline') FROM runs r WHERE r.id = p_id AND r.finished_at IS NULL), (
		SELECT notify_due_time(
			f.schedule_id, f.id, coalesce((jsonb_path_query_first(f.causes, '$[*].times') ->> 'due_at')::timestamptz, f.due_at),
			f.created_at, 'deadline', CASE WHEN f.is_held THEN 'waits_for_sources' ELSE 'waits_for_runs' END,
			CASE WHEN f.is_held THEN v_uncovered ELSE 'it waits for earlier runs' END
		) FROM schedule_firings f WHERE f.id = p_id AND f.state = 'waiting'
	), (
		SELECT notify_due_time(
			e.schedule_id, e.id, (e.facts #>> '{times,due_at}')::timestamptz, e.created_at, 'deadline', 'waits_for_sources', v_uncovered
		) FROM schedule_events e WHERE e.id = p_id
	);
END
$$;

CREATE OR REPLACE FUNCTION notify_failed_firing() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	PERFORM notify_due_time(NEW.schedule_id, NEW.id, NEW.due_at, NEW.created_at, 'failure', NEW.reason, NEW.message);
	RETURN NULL;
END
$$;

CREATE FUNCTION refuse_older_beat() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	IF current_setting('celeriac.ends_follower', true) IS DISTINCT FROM 'on' THEN
		RAISE check_violation USING MESSAGE = 'a schedule with both due times and sources needs a newer scheduler';
	END IF;
	RETURN NEW;
END
$$;

CREATE TRIGGER follower_ended BEFORE UPDATE OF next_due_at ON "schedules" FOR EACH ROW
	WHEN (NEW.next_due_at IS NULL AND NEW.version = OLD.version
		AND jsonb_typeof(NEW.spec -> 'after') = 'array' AND NEW.spec ?| ARRAY['cron', 'every', 'solar'])
	EXECUTE FUNCTION refuse_older_beat();
