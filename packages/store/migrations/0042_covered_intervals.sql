-- compatible: adds a table, columns that may be null, and triggers. The triggers also keep track of what an earlier scheduler
-- fires and commits. That scheduler treats "catch_up: since_success" as "last", and the gap that it leaves is reported.

-- Takes all locks or none, as 0018 does, because schedulers lock these tables in several orders.
DO $$
BEGIN
	LOOP
		BEGIN
			SET LOCAL lock_timeout = '200ms';
			LOCK TABLE schedules, schedule_firings, runs IN ACCESS EXCLUSIVE MODE;
			SET LOCAL lock_timeout TO DEFAULT;
			RETURN;
		EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
			PERFORM pg_sleep(0.2);
		END;
	END LOOP;
END
$$;

CREATE TABLE "covered_intervals" (
	"schedule_name" text NOT NULL,
	"dag_id" uuid NOT NULL,
	"start_at" timestamp(3) with time zone NOT NULL,
	"end_at" timestamp(3) with time zone NOT NULL,
	CONSTRAINT "covered_intervals_pkey" PRIMARY KEY("schedule_name","dag_id","end_at")
);
ALTER TABLE "runs" ADD COLUMN "schedule_name" text;
ALTER TABLE "runs" ADD COLUMN "previous_run_id" uuid;
ALTER TABLE "schedule_firings" ADD COLUMN "interval_start" timestamp(3) with time zone;
ALTER TABLE "schedules" ADD COLUMN "tracked_from" timestamp(3) with time zone;
ALTER TABLE "schedules" ADD COLUMN "tracked_until" timestamp(3) with time zone;
ALTER TABLE "schedules" DROP CONSTRAINT "schedules_catch_up";
ALTER TABLE "schedules" ADD CONSTRAINT "schedules_catch_up" CHECK ("schedules"."catch_up" in ('none', 'last', 'all', 'since_success'));

-- Tracking begins at the latest due time, so the next interval joins up and no gap from before the upgrade is reported.
UPDATE schedules s SET (tracked_from, tracked_until) = (
	SELECT coalesce(max(f.due_at), s.last_due_at), coalesce(max(f.due_at), s.last_due_at)
	FROM schedule_firings f WHERE f.schedule_id = s.id AND f.cause = 'due'
)
WHERE jsonb_typeof(s.spec -> 'after') IS DISTINCT FROM 'array';

-- It runs once for a statement, so that a bulk insert does not update one schedule many times.
CREATE FUNCTION track_due_time() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
AS $$
BEGIN
	UPDATE schedules s SET
		tracked_from = coalesce(s.tracked_from, f.start_at),
		tracked_until = greatest(s.tracked_until, f.end_at)
	FROM (
		SELECT i.schedule_id, min(coalesce(i.interval_start, i.due_at)) AS start_at, max(i.due_at) AS end_at
		FROM inserted i WHERE i.cause = 'due' GROUP BY i.schedule_id
	) f
	WHERE s.id = f.schedule_id;
	RETURN NULL;
END
$$;
CREATE TRIGGER due_time_recorded AFTER INSERT ON "schedule_firings" REFERENCING NEW TABLE AS inserted
	FOR EACH STATEMENT EXECUTE FUNCTION track_due_time();

-- The schedule whose interval a run covers. It is derived for fired runs, so it is also right for those of earlier versions.
CREATE FUNCTION run_schedule_name(p_run runs) RETURNS text
LANGUAGE sql IMMUTABLE
AS $$
	SELECT coalesce(p_run.schedule_name, substring(p_run.submitted_by FROM '^schedule:(.*)$'))
$$;

CREATE FUNCTION inherit_schedule_name() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	SELECT run_schedule_name(r) INTO NEW.schedule_name FROM runs r WHERE r.id = NEW.original_id;
	RETURN NEW;
END
$$;
CREATE TRIGGER run_inherits_schedule BEFORE INSERT ON "runs" FOR EACH ROW
	WHEN (NEW.original_id IS NOT NULL AND NEW.schedule_name IS NULL) EXECUTE FUNCTION inherit_schedule_name();

-- A neighbour that another commit has locked is left alone, so commits never wait for each other. Readers merge what remains.
CREATE FUNCTION cover_interval() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_name text := run_schedule_name(NEW);
	v_start timestamptz := NEW.context ->> 'interval_start';
	v_end timestamptz := NEW.context ->> 'interval_end';
BEGIN
	-- An empty name is extraRunMark in packages/core.
	IF coalesce(v_name, '') = '' OR v_start >= v_end OR NOT is_whole_run(NEW) THEN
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
CREATE TRIGGER run_covered_interval AFTER UPDATE OF state ON "runs" FOR EACH ROW
	WHEN (NEW.state = 'succeeded' AND NEW.parent_id IS NULL AND NEW.context IS NOT NULL)
	EXECUTE FUNCTION cover_interval();

-- Whether the due time of this run has yet to succeed, through the run itself, a replacement or another backfill.
CREATE FUNCTION waits_for_run(p_run_id uuid) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $$
DECLARE
	v_state text;
BEGIN
	IF p_run_id IS NOT NULL THEN
		SELECT r.state INTO v_state FROM runs r WHERE r.id = p_run_id;
	END IF;
	IF v_state IS NULL OR v_state NOT IN ('failed', 'cancelled') THEN
		RETURN coalesce(v_state <> 'succeeded', false);
	END IF;
	RETURN NOT EXISTS (
		SELECT 1 FROM runs r CROSS JOIN LATERAL (
			SELECT 1 FROM runs o
			WHERE o.dag_id = r.dag_id AND o.context IS NOT NULL AND o.context ->> 'due_at' = r.context ->> 'due_at'
				AND o.state = 'succeeded' AND o.finished_at >= r.created_at AND is_whole_run(o)
				AND (o.original_id = coalesce(r.original_id, r.id) OR run_schedule_name(o) = run_schedule_name(r)
					OR o.context -> 'parameters' @> (r.context -> 'parameters'))
			OFFSET 0
		) other
		WHERE r.id = p_run_id
	);
END
$$;

-- As in 0028, except that a run of an ordered backfill waits for the run before it.
CREATE OR REPLACE FUNCTION admit_runs(p_max_active int, p_limit int, p_count_open_to int)
RETURNS TABLE (admitted json, is_waiting boolean, active_runs int, open_runs int)
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $$
DECLARE
	v_slots int := p_limit;
	v_ids uuid[] := '{}';
BEGIN
	admitted := '[]';
	active_runs := 0;
	open_runs := 0;
	is_waiting := EXISTS (SELECT 1 FROM runs WHERE state = 'queued' AND admitted_at IS NULL);
	IF is_waiting THEN
		-- Whoever counts next must see what this call admits: each statement below has a snapshot taken after the lock.
		PERFORM pg_advisory_xact_lock(7162257311364378980);
	END IF;
	IF p_max_active IS NOT NULL THEN
		active_runs := count_active_runs(p_max_active, is_waiting);
		v_slots := least(p_limit, p_max_active - active_runs);
	END IF;
	IF is_waiting AND v_slots > 0 THEN
		-- One step of the recursion for each DAG that has something waiting, however much that is.
		WITH RECURSIVE waiting_dags AS (
			(
				SELECT dag_id FROM runs WHERE state = 'queued' AND admitted_at IS NULL ORDER BY dag_id LIMIT 1
			)
			UNION ALL
			SELECT (
				SELECT r.dag_id FROM runs r
				WHERE r.state = 'queued' AND r.admitted_at IS NULL AND r.dag_id > w.dag_id ORDER BY r.dag_id LIMIT 1
			)
			FROM waiting_dags w WHERE w.dag_id IS NOT NULL
		), oldest AS (
			SELECT c.id FROM waiting_dags w
			JOIN dags d ON d.id = w.dag_id
			CROSS JOIN LATERAL (
				SELECT count(*) AS active FROM (
					SELECT 1 FROM runs r
					WHERE d.max_active_runs IS NOT NULL AND r.dag_id = d.id
						AND (r.state IN ('running', 'cancelling') OR (r.state = 'queued' AND r.admitted_at IS NOT NULL))
					LIMIT d.max_active_runs
				) a
			) n
			CROSS JOIN LATERAL (
				(
					SELECT r.id, r.created_at, r.parent_id, NULL::bigint AS backfill_turn FROM runs r
					WHERE r.dag_id = d.id AND r.state = 'queued' AND r.admitted_at IS NULL AND r.backfill_limit IS NULL
					ORDER BY r.created_at, r.id LIMIT least(v_slots, d.max_active_runs - n.active)
				)
				UNION ALL
				SELECT b.id, b.created_at, NULL, row_number() OVER (ORDER BY b.due_at) FROM (
					-- The limit of the earliest run that waits holds for the DAG.
					SELECT r.backfill_limit FROM runs r
					WHERE r.dag_id = d.id AND r.state = 'queued' AND r.admitted_at IS NULL AND r.backfill_limit IS NOT NULL
						AND NOT waits_for_run(r.previous_run_id)
					ORDER BY r.context ->> 'due_at' LIMIT 1
				) earliest
				CROSS JOIN LATERAL (
					SELECT r.id, r.created_at, r.context ->> 'due_at' AS due_at FROM runs r
					WHERE r.dag_id = d.id AND r.state = 'queued' AND r.admitted_at IS NULL AND r.backfill_limit IS NOT NULL
						AND NOT waits_for_run(r.previous_run_id)
					ORDER BY r.context ->> 'due_at'
					LIMIT greatest(0, earliest.backfill_limit - (
						SELECT count(*) FROM runs a
						WHERE a.dag_id = d.id AND a.backfill_limit IS NOT NULL
							AND (a.state IN ('running', 'cancelling') OR (a.state = 'queued' AND a.admitted_at IS NOT NULL))
					))
				) b
				ORDER BY backfill_turn NULLS FIRST, created_at, id
				-- Without a limit of its own the second is null, which least() passes over.
				LIMIT least(v_slots, d.max_active_runs - n.active)
			) c
			-- A child keeps its turn within its DAG, but takes none of the slots. It is admitted below.
			WHERE c.parent_id IS NULL
			ORDER BY c.backfill_turn NULLS FIRST, c.created_at, c.id LIMIT v_slots
		)
		SELECT coalesce(array_agg(o.id), '{}') INTO v_ids FROM oldest o;
		v_ids := mark_admitted(v_ids);
		active_runs := active_runs + cardinality(v_ids);
	END IF;
	IF is_waiting THEN
		v_ids := v_ids || mark_admitted(list_admissible_children(p_limit - cardinality(v_ids)));
		SELECT coalesce(json_agg(json_build_object('id', r.id, 'partition', r.partition) ORDER BY r.created_at, r.id), '[]')
		INTO admitted FROM runs r WHERE r.id = ANY (v_ids);
		is_waiting := EXISTS (SELECT 1 FROM runs WHERE state = 'queued' AND admitted_at IS NULL);
	END IF;
	IF p_count_open_to > 0 THEN
		SELECT count(*) INTO open_runs FROM (
			SELECT 1 FROM runs WHERE state IN ('queued', 'running', 'cancelling') AND parent_id IS NULL LIMIT p_count_open_to
		) o;
	END IF;
	RETURN NEXT;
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

-- As in 0030, except that a run that skipped all its work is no event.
CREATE OR REPLACE FUNCTION announce_success() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_facts jsonb := run_event_facts(NEW);
	v_name text;
	v_listeners uuid[];
	v_at text;
BEGIN
	DELETE FROM schedule_blockers b
	WHERE b.dag_id = NEW.dag_id AND (b.run_id = NEW.id OR (
		NEW.backfill_limit IS NOT NULL AND (NEW.context ->> 'due_at')::timestamptz = b.due_at
		AND NEW.context -> 'parameters' @> b.parameters AND is_whole_run(NEW)
	));
	SELECT d.name INTO v_name FROM dags d WHERE d.id = NEW.dag_id;
	v_listeners := find_listeners('dag', to_jsonb(v_name), v_facts ? 'isBackfill');
	IF cardinality(v_listeners) = 0 OR NOT is_whole_run(NEW) THEN
		RETURN NULL;
	END IF;
	IF skipped_all_work(NEW) THEN
		RETURN NULL;
	END IF;
	-- A run without a due time stands for the moment of its submission.
	v_at := to_char(NEW.created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"');
	PERFORM write_events(v_listeners, 'dag:' || v_name, v_facts || jsonb_build_object(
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
				WHERE t.run_id = f.id AND t.state = 'succeeded' AND t.result ? 'written_dataset' OFFSET 0
			) w
			JOIN datasets d ON d.id = (w.facts ->> 'id')::bigint
			ORDER BY d.id, w.finished_at DESC, w.ordinal DESC
		))
	));
	RETURN NULL;
END
$$;
