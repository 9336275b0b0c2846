-- compatible: adds tables that triggers fill and only this version reads.
CREATE TABLE "unjudged_runs" (
	"run_id" uuid PRIMARY KEY NOT NULL,
	"created_at" timestamp (3) with time zone NOT NULL,
	CONSTRAINT "unjudged_runs_run_id_runs_id_fk" FOREIGN KEY ("run_id") REFERENCES "runs"("id") ON DELETE cascade
);
--> statement-breakpoint
CREATE INDEX "unjudged_runs_order" ON "unjudged_runs" USING btree ("created_at","run_id");
--> statement-breakpoint
CREATE TABLE "output_histories" (
	"dag_id" uuid NOT NULL,
	"schedule_name" text NOT NULL,
	"version" integer NOT NULL,
	"history" jsonb NOT NULL,
	CONSTRAINT "output_histories_pkey" PRIMARY KEY("dag_id","schedule_name"),
	CONSTRAINT "output_histories_dag_id_dags_id_fk" FOREIGN KEY ("dag_id") REFERENCES "dags"("id") ON DELETE cascade
);
--> statement-breakpoint
CREATE TABLE "doubtful_runs" (
	"run_id" uuid PRIMARY KEY NOT NULL,
	"key" text NOT NULL,
	"finished_at" timestamp (3) with time zone NOT NULL,
	"operator_id" text NOT NULL,
	"code" text NOT NULL,
	"message" text NOT NULL,
	CONSTRAINT "doubtful_runs_run_id_runs_id_fk" FOREIGN KEY ("run_id") REFERENCES "runs"("id") ON DELETE cascade
);
--> statement-breakpoint
CREATE INDEX "doubtful_runs_finished" ON "doubtful_runs" USING btree ("finished_at");
--> statement-breakpoint
CREATE TABLE "dataset_files" (
	"dataset_id" bigint NOT NULL,
	"created_at" timestamp (3) with time zone NOT NULL,
	"name" text NOT NULL,
	"bytes" bigint NOT NULL,
	"rows" bigint,
	CONSTRAINT "dataset_files_pkey" PRIMARY KEY("dataset_id","created_at"),
	CONSTRAINT "dataset_files_dataset_id_datasets_id_fk" FOREIGN KEY ("dataset_id") REFERENCES "datasets"("id") ON DELETE cascade
);
--> statement-breakpoint
INSERT INTO dataset_files (dataset_id, created_at, name, bytes, rows) SELECT id, created_at, name, bytes, rows FROM datasets;
--> statement-breakpoint
CREATE FUNCTION record_dataset_file() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	INSERT INTO dataset_files (dataset_id, created_at, name, bytes, rows) VALUES (NEW.id, NEW.created_at, NEW.name, NEW.bytes, NEW.rows)
	ON CONFLICT ON CONSTRAINT dataset_files_pkey DO UPDATE SET name = excluded.name, bytes = excluded.bytes, rows = excluded.rows;
	DELETE FROM dataset_files WHERE dataset_id = NEW.id AND created_at <= (
		SELECT f.created_at FROM dataset_files f WHERE f.dataset_id = NEW.id ORDER BY f.created_at DESC OFFSET 20 LIMIT 1
	);
	RETURN NULL;
END
$$;
--> statement-breakpoint
CREATE TRIGGER dataset_file_added AFTER INSERT OR UPDATE OF created_at ON "datasets" FOR EACH ROW
	EXECUTE FUNCTION record_dataset_file();
--> statement-breakpoint
CREATE FUNCTION firing_schedule_name(p_run runs) RETURNS text
LANGUAGE sql STABLE
SET enable_seqscan = off
AS $$
	SELECT coalesce(nullif(run_schedule_name(p_run), ''), (
		SELECT substring(r.submitted_by FROM '^schedule:(.*)$') FROM runs r WHERE r.id = coalesce(p_run.original_id, p_run.id)
	), '')
$$;
--> statement-breakpoint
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
--> statement-breakpoint
CREATE TRIGGER run_awaits_judgement AFTER UPDATE OF state ON "runs" FOR EACH ROW
	WHEN ((NEW.state = 'succeeded' OR OLD.state = 'succeeded')
		AND (NEW.submitted_by LIKE 'schedule:%' OR NEW.original_trigger IN ('schedule', 'event')))
	EXECUTE FUNCTION queue_judgement();
--> statement-breakpoint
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
