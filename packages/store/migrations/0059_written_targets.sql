-- compatible: adds a column with a default, a table that only the runs of DAGs with a last_value operator write, and a nullable column that only a trigger uses.
CREATE TABLE "last_values" (
	"run_id" uuid NOT NULL,
	"ordinal" integer NOT NULL,
	"dag_id" uuid NOT NULL,
	"operator_id" text NOT NULL,
	"name" text NOT NULL,
	"key" text NOT NULL,
	"due_at" timestamp(3) with time zone NOT NULL,
	"read_at" timestamp(3) with time zone NOT NULL,
	"as_of" timestamp(3) with time zone NOT NULL,
	"value" jsonb NOT NULL,
	"values_form" jsonb,
	"is_sensitive" boolean NOT NULL,
	CONSTRAINT "last_values_pkey" PRIMARY KEY("run_id","ordinal")
);
ALTER TABLE "last_values" ADD CONSTRAINT "last_values_dag_id_dags_id_fk" FOREIGN KEY ("dag_id") REFERENCES "dags"("id") ON DELETE cascade ON UPDATE no action;
CREATE INDEX "last_values_newest" ON "last_values" USING btree ("dag_id","operator_id","name","key","as_of","read_at");
ALTER TABLE "dag_versions" ADD COLUMN "has_last_values" boolean DEFAULT false NOT NULL;

CREATE FUNCTION repeated_due_at(p_run runs, p_attempt int) RETURNS timestamptz
LANGUAGE sql STABLE
AS $$
	SELECT run_due_at(p_run.id) WHERE p_attempt > 1 OR EXISTS (
		SELECT 1 FROM unnest(list_ancestry(p_run)) r
		WHERE r.original_id IS NOT NULL OR r.backfill_limit IS NOT NULL OR r.inherited ? 'isBackfill'
	)
$$;

CREATE FUNCTION values_of(p_result jsonb) RETURNS jsonb
LANGUAGE sql STABLE
AS $$
	SELECT coalesce(p_result -> 'hiddenMetrics', p_result -> 'metrics', '{}')
		|| CASE WHEN returned IS NULL THEN '{}' ELSE jsonb_build_object('result', returned) END
		|| CASE WHEN jsonb_typeof(returned) = 'object' THEN returned ELSE '{}' END
		|| coalesce(p_result -> 'values', '{}')
	FROM jsonb_path_query_first(p_result, '$.returned ? (@.isCutOff == false).value') returned
$$;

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

CREATE CONSTRAINT TRIGGER run_left_values AFTER UPDATE OF state ON "runs" INITIALLY DEFERRED FOR EACH ROW
	WHEN (NEW.state = 'succeeded' AND NEW.context IS NOT NULL) EXECUTE FUNCTION keep_last_values();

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

ALTER TABLE "dataset_writers" ADD COLUMN "displaced_due_at" timestamp(3) with time zone;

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
	v_dag dags;
	v_owner text;
	v_newest timestamptz;
	v_changes text[];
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
	SELECT * INTO v_dag FROM dags d WHERE d.id = v_run.dag_id;
	PERFORM require_owner('dataset', v_id::text, v_current.team, v_dag.team);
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

	v_newest := greatest(v_last.due_at, v_last.displaced_due_at);
	IF v_last.dag_id = v_own.dag_id AND v_newest > v_own.due_at AND v_run.moves_aliases IS NOT TRUE
		AND v_base IS DISTINCT FROM dataset_file(v_current.uri)
	THEN
		v_own.displaced_due_at := v_newest;
		UPDATE operator_tasks t SET result = t.result || jsonb_build_object(
			'warnings', coalesce(t.result -> 'warnings', '[]') || jsonb_build_object('code', 'newer_data_overwritten', 'message', format(
				'this run, due %s, has written over data set %s after the run due %s; run that due time again',
				to_char(v_own.due_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"'), v_id,
				to_char(v_newest AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"')
			))
		)
		WHERE t.run_id = NEW.run_id AND t.ordinal = NEW.ordinal;
	END IF;

	-- New columns break no reader, so they are not reported. A mapping spares wide tables a quadratic join.
	SELECT array_agg(format('"%s" was %s', left(c.was ->> 'name', 80),
		coalesce((c.was ->> 'type') || ' and is now ' || (w.types ->> (c.was ->> 'name')), 'removed')) ORDER BY c.place)
	INTO v_changes
	FROM jsonb_array_elements(v_current.columns) WITH ORDINALITY c (was, place),
		(SELECT jsonb_object_agg(e ->> 'name', e -> 'type') AS types FROM jsonb_array_elements(v_written -> 'columns') e) w
	WHERE c.was ->> 'type' IS DISTINCT FROM w.types ->> (c.was ->> 'name');
	IF v_changes IS NOT NULL THEN
		UPDATE operator_tasks t SET result = t.result || jsonb_build_object(
			'warnings', coalesce(t.result -> 'warnings', '[]') || jsonb_build_object('code', 'dataset_columns_changed', 'message', format(
				'the columns of data set %s have changed: %s%s; check the DAGs that read it', v_id, array_to_string(v_changes[1:5], ', '),
				CASE WHEN cardinality(v_changes) > 5 THEN format(', and %s more', cardinality(v_changes) - 5) END
			))
		)
		WHERE t.run_id = NEW.run_id AND t.ordinal = NEW.ordinal;
	END IF;

	INSERT INTO datasets (id, name, format, uri, bytes, rows, sha256, rename, columns, reading, created_at, team)
	VALUES (
		v_id, v_name, 'parquet', v_written ->> 'uri', (v_written ->> 'bytes')::bigint, (v_written ->> 'rows')::bigint,
		v_written ->> 'sha256', '{}', v_written -> 'columns', NULL, now(), v_dag.team
	)
	ON CONFLICT (id) DO UPDATE SET
		name = excluded.name, format = excluded.format, uri = excluded.uri, bytes = excluded.bytes, rows = excluded.rows,
		sha256 = excluded.sha256, rename = excluded.rename, columns = excluded.columns, reading = NULL,
		created_at = excluded.created_at
	RETURNING team INTO v_owner;
	-- An upload may have taken the id since the first check, when there was no row to lock.
	PERFORM require_owner('dataset', v_id::text, v_owner, v_dag.team);
	IF v_current.id IS NOT NULL THEN
		-- Released clients know no kind of actor for a run.
		INSERT INTO audit_log (id, at, actor_kind, actor_name, action, outcome, target, team, details)
		VALUES (
			gen_random_uuid(), now(), 'anonymous', coalesce(v_run.submitted_by, 'unknown'), 'dataset.replace', 'ok', v_id::text,
			(SELECT v_dag.team FROM teams t WHERE t.name < 'default' OR t.name > 'default' LIMIT 1),
			jsonb_build_object(
				'run_id', v_run.id, 'dag', v_dag.name, 'dag_version', v_run.dag_version,
				'sha256_before', v_current.sha256, 'sha256', v_own.sha256
			)
		);
	END IF;
	DELETE FROM dataset_writers w WHERE w.dataset_id = v_id;
	INSERT INTO dataset_writers SELECT (v_own).*;
	RETURN NULL;
END
$$;
