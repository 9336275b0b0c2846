-- compatible: adds a table, columns that may be null or have a default, and triggers. An earlier scheduler records no
-- author, and its requests fail if they start an archived DAG or use a former name.

-- Takes all locks or none, as 0018 does, because schedulers lock these tables in several orders.
DO $$
BEGIN
	LOOP
		BEGIN
			SET LOCAL lock_timeout = '200ms';
			LOCK TABLE dags, dag_versions, runs IN ACCESS EXCLUSIVE MODE;
			SET LOCAL lock_timeout TO DEFAULT;
			RETURN;
		EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
			PERFORM pg_sleep(0.2);
		END;
	END LOOP;
END
$$;

CREATE TABLE "former_dag_names" (
	"name" text PRIMARY KEY NOT NULL,
	"dag_id" uuid NOT NULL
);

ALTER TABLE "dag_versions" ADD COLUMN "author" text;
ALTER TABLE "dag_versions" ADD COLUMN "origin" jsonb;
ALTER TABLE "dags" ADD COLUMN "description" text;
ALTER TABLE "dags" ADD COLUMN "owner" text;
ALTER TABLE "dags" ADD COLUMN "tags" jsonb DEFAULT '[]'::jsonb NOT NULL;
ALTER TABLE "dags" ADD COLUMN "project" text;
ALTER TABLE "dags" ADD COLUMN "project_target" text;
ALTER TABLE "dags" ADD COLUMN "source_file" text;
ALTER TABLE "dags" ADD COLUMN "archive" jsonb;
ALTER TABLE "dags" ADD COLUMN "calls" jsonb;
ALTER TABLE "former_dag_names" ADD CONSTRAINT "former_dag_names_dag_id_dags_id_fk" FOREIGN KEY ("dag_id") REFERENCES "dags"("id") ON DELETE cascade ON UPDATE no action;
CREATE INDEX "former_dag_names_of_dag" ON "former_dag_names" USING btree ("dag_id");
CREATE INDEX "dags_of_project" ON "dags" USING btree ("project") WHERE "dags"."project" is not null;
CREATE INDEX "dags_calling" ON "dags" USING btree ("name") WHERE "dags"."calls" is not null;

CREATE FUNCTION list_dag_names(p_dag_id uuid) RETURNS text[]
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
BEGIN
	RETURN ARRAY(
		SELECT d.name FROM dags d WHERE d.id = p_dag_id
		UNION ALL
		SELECT f.name FROM former_dag_names f WHERE f.dag_id = p_dag_id
	);
END
$$;

CREATE FUNCTION refuse_former_name() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_name text;
BEGIN
	SELECT d.name INTO v_name FROM former_dag_names f JOIN dags d ON d.id = f.dag_id WHERE f.name = NEW.name;
	IF FOUND THEN
		RAISE EXCEPTION 'the DAG % was renamed to %; use the new name', NEW.name, v_name USING ERRCODE = 'ZD002';
	END IF;
	RETURN NULL;
END
$$;

-- It fires after the insert, which has then waited for a rename that was giving up this name.
CREATE TRIGGER dag_named AFTER INSERT ON "dags" FOR EACH ROW EXECUTE FUNCTION refuse_former_name();

CREATE FUNCTION refuse_archived_dag() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_name text;
BEGIN
	SELECT d.name INTO v_name FROM dags d WHERE d.id = NEW.dag_id AND d.archive IS NOT NULL;
	IF FOUND THEN
		RAISE EXCEPTION 'the DAG % is archived; restore it first', v_name USING ERRCODE = 'ZD001';
	END IF;
	RETURN NULL;
END
$$;

-- A run that was open when the DAG was archived may still call the version that it has pinned.
CREATE TRIGGER run_of_archived_dag AFTER INSERT ON "runs" FOR EACH ROW
	WHEN (NEW.parent_id IS NULL) EXECUTE FUNCTION refuse_archived_dag();

CREATE TRIGGER version_of_archived_dag AFTER INSERT ON "dag_versions" FOR EACH ROW
	EXECUTE FUNCTION refuse_archived_dag();

CREATE FUNCTION note_dag_calls() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	SELECT nullif(jsonb_path_query_array(v.plan, '$.operators[*].wait.dag'), '[]') INTO NEW.calls
	FROM dag_versions v WHERE v.dag_id = NEW.id AND v.version = NEW.latest_version;
	RETURN NEW;
END
$$;

CREATE TRIGGER dag_published BEFORE UPDATE OF latest_version ON "dags" FOR EACH ROW EXECUTE FUNCTION note_dag_calls();

-- Fills "calls" through that trigger.
UPDATE dags SET latest_version = latest_version;

-- These two now also find the followers that use a former name.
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
		WHERE cardinality(find_listeners('dag', to_jsonb(n), v_facts ? 'isBackfill')) > 0
	);
	IF cardinality(v_names) = 0 OR NOT is_whole_run(NEW) THEN
		RETURN NULL;
	END IF;
	IF skipped_all_work(NEW) THEN
		RETURN NULL;
	END IF;
	-- A run without a due time stands for the moment of its submission.
	v_at := to_char(NEW.created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"');
	PERFORM write_events(find_listeners('dag', to_jsonb(n), v_facts ? 'isBackfill'), 'dag:' || n, v_facts || jsonb_build_object(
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
	)) FROM unnest(v_names) n;
	RETURN NULL;
END
$$;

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
			SELECT unnest(find_listeners('dag', to_jsonb(n), false)) FROM unnest(list_dag_names(v_run.dag_id)) n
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
