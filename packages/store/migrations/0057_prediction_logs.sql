-- compatible: adds a nullable column, a table, and a trigger that only results with the new field "model_days" set off. Pins keep their format.

ALTER TABLE "models" ADD COLUMN "prediction_log" jsonb;

CREATE TABLE "model_days" (
	"name" text NOT NULL,
	"version" integer NOT NULL,
	"day" text NOT NULL,
	"predictions" bigint NOT NULL,
	"labels" bigint NOT NULL,
	"loss" text,
	"error" double precision,
	"held_out" double precision,
	"is_worse" boolean,
	"metrics" jsonb NOT NULL,
	"measured_at" timestamp (3) with time zone NOT NULL,
	CONSTRAINT "model_days_pkey" PRIMARY KEY("name","day","version")
);

ALTER TABLE "model_days" ADD CONSTRAINT "model_days_version_fk" FOREIGN KEY ("name","version") REFERENCES "model_versions"("name","version") ON DELETE cascade ON UPDATE no action;

CREATE INDEX "model_days_labelled" ON "model_days" USING btree ("name","version","day") WHERE labels > 0;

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
		is_worse = coalesce(excluded.is_worse, o.is_worse), metrics = excluded.metrics, measured_at = excluded.measured_at
	WHERE o.measured_at <= excluded.measured_at AND (excluded.labels > 0 OR o.labels = 0);
	RETURN NULL;
END
$$;

CREATE TRIGGER model_days_measured AFTER UPDATE OF state ON "operator_tasks" FOR EACH ROW
	WHEN (NEW.result ? 'model_days')
	EXECUTE FUNCTION record_model_days();

-- As in 0041, except that a canary or shadow does not stand in for a missing champion.
CREATE OR REPLACE FUNCTION pin_model(p_reference text) RETURNS jsonb
LANGUAGE plpgsql STABLE
AS $$
DECLARE
	v_parts text[] := regexp_match(p_reference, '^(.+)(?:@([^@/]+)|/([0-9]{1,9}))$');
	v_name text := coalesce(v_parts[1], p_reference);
	v_version int := v_parts[3]::int;
	v_found model_versions;
BEGIN
	IF v_version IS NULL THEN
		SELECT a.version INTO v_version FROM model_aliases a WHERE a.name = v_name AND a.alias = coalesce(v_parts[2], 'champion');
	END IF;
	IF v_version IS NULL AND v_parts IS NULL THEN
		SELECT v.version INTO v_version FROM model_versions v WHERE v.name = v_name AND v.archived_at IS NULL
			AND (v.deployment -> 'held' IS NULL OR v.deployment -> 'held' -> 'serves' IS NOT NULL)
		ORDER BY v.deployment -> 'held' IS NULL DESC,
			v.deployment -> 'held' IS NULL AND v.version = ANY (ARRAY(SELECT t.version FROM model_traffic t WHERE t.name = v_name)),
			v.version DESC
		LIMIT 1;
		IF NOT FOUND THEN
			RETURN jsonb_strip_nulls(jsonb_build_object('problem', 'did not exist', 'held', (
				SELECT max(v.version) FROM model_versions v WHERE v.name = v_name AND v.archived_at IS NULL
			)));
		END IF;
	END IF;
	SELECT * INTO v_found FROM model_versions v WHERE v.name = v_name AND v.version = v_version;
	RETURN CASE
		WHEN NOT FOUND THEN '{"problem": "did not exist"}'::jsonb
		WHEN v_found.archived_at IS NOT NULL THEN '{"problem": "was archived"}'::jsonb
		ELSE jsonb_build_object('name', v_found.name, 'version', v_found.version, 'uri', v_found.uri)
	END;
END
$$;
