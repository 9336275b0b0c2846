-- compatible: adds a column that may be null, a table and a trigger. Only results with the new field "based_on" can be refused.

-- Takes all locks or none, as 0018 does, because schedulers lock these tables in several orders.
DO $$
BEGIN
	LOOP
		BEGIN
			SET LOCAL lock_timeout = '200ms';
			LOCK TABLE datasets, runs IN ACCESS EXCLUSIVE MODE;
			SET LOCAL lock_timeout TO DEFAULT;
			RETURN;
		EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
			PERFORM pg_sleep(0.2);
		END;
	END LOOP;
END
$$;

CREATE TABLE "dataset_writers" (
	"dataset_id" bigint PRIMARY KEY NOT NULL,
	"sha256" text NOT NULL,
	"dag_id" uuid NOT NULL,
	"root_id" uuid NOT NULL,
	"root_dag_id" uuid NOT NULL,
	"work_id" uuid NOT NULL,
	"work_path" jsonb NOT NULL,
	"started_at" timestamp(3) with time zone,
	"due_at" timestamp(3) with time zone,
	"trigger" text NOT NULL
);

ALTER TABLE "runs" ADD COLUMN "inherited" jsonb;
ALTER TABLE "dataset_writers" ADD CONSTRAINT "dataset_writers_dataset_id_datasets_id_fk" FOREIGN KEY ("dataset_id") REFERENCES "datasets"("id") ON DELETE cascade ON UPDATE no action;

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

-- The same for two URIs of one file, even if the artifact store has moved in between.
CREATE FUNCTION dataset_file(p_uri text) RETURNS text
LANGUAGE sql IMMUTABLE
AS $$
	SELECT regexp_replace(p_uri, '^.*datasets/', '')
$$;

-- As in 0023, with two exceptions. The write is refused if the data set has changed since the run read it, and it is held
-- if it would displace the data of a later due time.
CREATE OR REPLACE FUNCTION register_written_dataset() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_written jsonb := NEW.result -> 'written_dataset';
	v_id bigint := (v_written ->> 'id')::bigint;
	v_base text := dataset_file(v_written #>> '{based_on,uri}');
	v_current datasets;
	v_last dataset_writers;
	v_own dataset_writers;
	v_run runs;
	v_root runs;
	v_runs runs[];
	v_name text;
	v_is_held boolean := false;
BEGIN
	-- This is not in the trigger's WHEN, which PostgreSQL parses for every commit of the engine.
	IF NEW.state <> 'succeeded' OR (OLD.state = 'succeeded' AND OLD.attempt = NEW.attempt) THEN
		RETURN NULL;
	END IF;
	-- Two batches may write the same data sets in opposite orders, so they take turns.
	PERFORM pg_advisory_xact_lock(hashtext('celeriac.written_datasets'));
	SELECT * INTO v_current FROM datasets d WHERE d.id = v_id FOR UPDATE;
	SELECT * INTO v_last FROM dataset_writers w WHERE w.dataset_id = v_id AND w.sha256 = v_current.sha256;
	SELECT * INTO v_run FROM runs r WHERE r.id = NEW.run_id;
	v_runs := list_ancestry(v_run);
	v_root := v_runs[cardinality(v_runs)];
	v_name := coalesce(v_written ->> 'name', v_current.name, 'dataset-' || v_id);
	v_own.dataset_id := v_id;
	v_own.sha256 := v_written ->> 'sha256';
	v_own.dag_id := v_run.dag_id;
	v_own.root_id := v_root.id;
	v_own.root_dag_id := v_root.dag_id;
	v_own.work_id := coalesce((v_run.inherited #>> '{work,runId}')::uuid, v_run.id);
	v_own.work_path := coalesce(v_run.inherited #> '{work,path}', '[]');
	v_own.started_at := v_run.started_at;
	v_own.due_at := CASE WHEN NOT v_run.is_draft THEN run_due_at(v_run.id) END;
	v_own.trigger := CASE
		WHEN v_run.inherited ? 'isBackfill' THEN 'backfill'
		WHEN v_root.event_depth IS NOT NULL THEN 'event'
		ELSE coalesce(v_root.original_trigger, run_trigger(v_root.backfill_limit, v_root.submitted_by))
	END;

	IF v_current.id IS NOT NULL AND v_base IS DISTINCT FROM dataset_file(v_current.uri) THEN
		v_is_held := coalesce(
			v_run.moves_aliases IS NOT TRUE AND v_last.dag_id = v_own.dag_id AND v_last.due_at > v_own.due_at
			AND (v_own.trigger = 'backfill' OR (v_own.trigger = 'schedule' AND v_last.trigger = 'schedule'))
			-- What builds on the data set must not be dropped, unless it builds on a write that was held too.
			AND (v_base IS NULL OR v_base = dataset_file(v_run.datasets #>> ARRAY['written:' || v_id, 'uri'])),
			false
		);
		-- A rerun or a replacement may redo what an earlier execution of the same work has written.
		IF v_base IS NOT NULL AND NOT v_is_held AND NOT coalesce(v_last.work_id = v_own.work_id AND (
			v_last.root_id <> v_own.root_id OR (v_last.work_path = v_own.work_path AND v_last.started_at < v_own.started_at)
		), false) THEN
			RAISE EXCEPTION 'the data set has changed' USING ERRCODE = 'ZC004',
				DETAIL = jsonb_build_object('id', v_id, 'run_id', v_last.root_id)::text;
		END IF;
	END IF;

	-- Later children read "written:", and a replacement starts from "base:" (see dataset-trail.ts in packages/core).
	-- The pins also keep their files, so a run that neither reads the data set nor calls a DAG gets none.
	UPDATE runs r SET datasets = CASE
		WHEN r.id = v_root.id AND v_base IS NOT NULL AND NOT r.datasets ? ('written:' || v_id)
			THEN jsonb_build_object('base:' || v_id, v_written -> 'based_on')
		ELSE '{}'
	END || r.datasets || jsonb_build_object('written:' || v_id, jsonb_build_object(
		'uri', v_written -> 'uri', 'format', 'parquet', 'name', v_name, 'rename', '{}'::jsonb
	))
	WHERE r.id IN (v_run.id, v_root.id) AND (v_root.id <> v_run.id OR r.datasets ? v_id::text OR r.datasets::text LIKE '%"dag:%');

	IF v_is_held THEN
		INSERT INTO loose_files (key, kind, noted_at) VALUES (v_written ->> 'uri', 'dataset', now()) ON CONFLICT DO NOTHING;
		UPDATE operator_tasks t SET result = t.result || jsonb_build_object(
			'warnings', coalesce(t.result -> 'warnings', '[]') || jsonb_build_object('code', 'dataset_held', 'message', format(
				'data set %s keeps the data of run %s, which was due later. Only this run and its followers read the new rows. '
					|| 'To replace it, backfill with --move-aliases', v_id, v_last.root_id
			))
		)
		WHERE t.run_id = NEW.run_id AND t.ordinal = NEW.ordinal;
		RETURN NULL;
	END IF;

	INSERT INTO datasets (id, name, format, uri, bytes, rows, sha256, rename, columns, reading, created_at)
	VALUES (
		v_id, v_name, 'parquet', v_written ->> 'uri', (v_written ->> 'bytes')::bigint, (v_written ->> 'rows')::bigint,
		v_written ->> 'sha256', '{}', v_written -> 'columns', NULL, now()
	)
	ON CONFLICT (id) DO UPDATE SET
		name = excluded.name, format = excluded.format, uri = excluded.uri, bytes = excluded.bytes, rows = excluded.rows,
		sha256 = excluded.sha256, rename = excluded.rename, columns = excluded.columns, reading = NULL,
		created_at = excluded.created_at;
	DELETE FROM dataset_writers w WHERE w.dataset_id = v_id;
	INSERT INTO dataset_writers SELECT (v_own).*;
	RETURN NULL;
END
$$;

-- As in 0030, except that the event has the times of the run, and the file that it wrote even if that was held.
CREATE OR REPLACE FUNCTION announce_written_dataset() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_written jsonb := NEW.result -> 'written_dataset';
	v_id bigint := (v_written ->> 'id')::bigint;
	v_runs runs[];
	v_run runs;
	v_listeners uuid[];
BEGIN
	-- This is not in the trigger's WHEN, which PostgreSQL parses for every commit of the engine.
	IF NEW.state <> 'succeeded' OR (OLD.state = 'succeeded' AND OLD.attempt = NEW.attempt) THEN
		RETURN NULL;
	END IF;
	-- What a child run writes counts as written by the run that it descends from.
	SELECT list_ancestry(r) INTO v_runs FROM runs r WHERE r.id = NEW.run_id;
	v_run := v_runs[cardinality(v_runs)];
	v_listeners := find_listeners('dataset', to_jsonb(v_id), run_event_facts(v_run) ? 'isBackfill');
	IF cardinality(v_listeners) > 0 AND is_whole_run(v_run) THEN
		-- A schedule that also follows the run's DAG learns of the write from the event of the run's success.
		v_listeners := ARRAY(
			SELECT unnest(v_listeners)
			EXCEPT
			SELECT unnest(find_listeners('dag', to_jsonb(d.name), false)) FROM dags d WHERE d.id = v_run.dag_id
		);
		PERFORM write_events(
			v_listeners, 'dataset:' || v_id,
			run_event_facts(v_run) || jsonb_strip_nulls(jsonb_build_object('writerTimes', v_run.context - 'parameters' - 'form'))
			|| jsonb_build_object('runId', NEW.run_id, 'datasets', to_jsonb(ARRAY(
				SELECT dataset_snapshot(d) || jsonb_build_object(
					'format', 'parquet', 'uri', v_written -> 'uri', 'sha256', v_written -> 'sha256', 'rename', '{}'::jsonb,
					'columns', v_written -> 'columns', 'reading', NULL
				)
				FROM datasets d WHERE d.id = v_id
			)))
		);
	END IF;
	RETURN NULL;
END
$$;

-- As in 0042, except that the event also has the data sets whose writes a replacement has reused.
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
				WHERE t.run_id = f.id AND t.state = 'succeeded' AND t.result ? 'written_dataset'
				UNION ALL
				SELECT taken.value, t.finished_at, t.ordinal FROM operator_tasks t, jsonb_each(t.result #> '{datasets,written}') taken
				WHERE t.run_id = f.id
			) w
			JOIN datasets d ON d.id = (w.facts ->> 'id')::bigint
			ORDER BY d.id, w.finished_at DESC, w.ordinal DESC
		))
	));
	RETURN NULL;
END
$$;

-- A run that builds on a data set must start from what the run before it has written, not from what was there when it was
-- queued. Uploads do not count, and neither do the versions that a follower or a replacement is bound to.
CREATE FUNCTION pin_datasets_again() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_runs runs[];
	v_root runs;
	v_found record;
BEGIN
	FOR v_found IN
		SELECT k.key, d.id, d.uri, d.name, w.dag_id, w.root_id, w.root_dag_id
		FROM (SELECT key, value FROM jsonb_each(NEW.datasets) WHERE key ~ '^[0-9]{1,10}$' OFFSET 0) k
		JOIN datasets d ON d.id = k.key::bigint
		JOIN dataset_writers w ON w.dataset_id = d.id AND w.sha256 = d.sha256
		WHERE dataset_file(d.uri) <> dataset_file(k.value ->> 'uri')
	LOOP
		v_runs := list_ancestry(NEW);
		v_root := v_runs[cardinality(v_runs)];
		CONTINUE WHEN v_found.root_id <> v_root.id AND v_root.datasets ?| ARRAY['base:' || v_found.id, 'cause:' || v_found.id];
		CONTINUE WHEN NEW.dag_id NOT IN (v_found.dag_id, v_found.root_dag_id) AND NOT EXISTS (
			SELECT 1 FROM dag_versions v
			WHERE v.dag_id = NEW.dag_id AND v.version = NEW.dag_version AND v.plan -> 'operators' @> jsonb_build_array(
				jsonb_build_object('algoName', 'algo_local_write_dataset', 'params', jsonb_build_object('id', v_found.id))
			)
		);
		NEW.datasets := NEW.datasets || jsonb_build_object(v_found.key, jsonb_build_object(
			'uri', v_found.uri, 'format', 'parquet', 'name', v_found.name, 'rename', '{}'::jsonb
		));
	END LOOP;
	RETURN NEW;
END
$$;
-- As for models, a rerun and a partial run keep their pins.
CREATE TRIGGER runs_pin_datasets BEFORE UPDATE OF admitted_at ON "runs" FOR EACH ROW
	WHEN (
		OLD.admitted_at IS NULL AND NEW.admitted_at IS NOT NULL AND NEW.version = 1 AND NEW.datasets <> '{}'
		AND NOT coalesce(NEW.selection ?| ARRAY['from', 'only', 'reuse'], false)
	)
	EXECUTE FUNCTION pin_datasets_again();

-- As in 0029, except that children which their parent has resumed share a notification, as new ones do.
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
	)) OR EXISTS (
		SELECT 1 FROM operator_tasks t
		WHERE t.run_id = p_run.parent_id AND t.ordinal = (p_run.parent ->> 'ordinal')::int
			AND t.state = 'waiting' AND t.attempt_id = p_run.id::text
	) THEN
		-- A rerun of the parent changes its start, so its children are notified again.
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
