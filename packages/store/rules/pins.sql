-- The models, data sets and DAG versions that a run is bound to.

-- What `load_model` loads for name@alias, name/version or a name. `pinModel` in packages/workflows has the same rules.
-- A name alone never means a held version, unless an upgrade marked it with "serves" because it was already answering.
-- It means a canary or shadow only if no other version can answer.
CREATE FUNCTION pin_model(p_reference text) RETURNS jsonb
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

-- An alias may move while a run waits for its turn, often by the run before it. As a trigger, this happens in the
-- statement that admits the run, so no engine can start it with the old pins.
CREATE FUNCTION pin_models_again() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	NEW.datasets := NEW.datasets || coalesce((
		SELECT jsonb_object_agg(k, CASE
			-- A private team may have taken the name while the run waited.
			WHEN (
				SELECT t.is_private AND t.name <> (SELECT d.team FROM dags d WHERE d.id = NEW.dag_id)
				FROM teams t WHERE t.name = (SELECT m.team FROM models m WHERE m.name = pin ->> 'name')
			) THEN '{"problem": "belonged to a private team"}'::jsonb
			ELSE pin
		END)
		FROM jsonb_object_keys(NEW.datasets) k, pin_model(substr(k, length('model:') + 1)) pin WHERE k LIKE 'model:%'
	), '{}');
	RETURN NEW;
END
$$;

-- A rerun has a later version, and a partial run has outputs of another run. Both must keep their models.
CREATE TRIGGER runs_pin_models BEFORE UPDATE OF admitted_at ON "runs" FOR EACH ROW
	WHEN (
		OLD.admitted_at IS NULL AND NEW.admitted_at IS NOT NULL AND NEW.version = 1
		AND NOT coalesce(NEW.selection ?| ARRAY['from', 'only', 'reuse'], false)
		AND NEW.datasets::text LIKE '%"model:%'
	)
	EXECUTE FUNCTION pin_models_again();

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

-- Notes the versions that a new run may call, so that retention keeps them. As a trigger, it covers every way to start one.
CREATE FUNCTION note_pinned_dags() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	INSERT INTO pinned_dag_versions (run_id, dag_id, version)
	SELECT NEW.id, v.dag_id, v.version
	FROM (SELECT value FROM jsonb_each(NEW.datasets) WHERE key LIKE 'dag:%' OFFSET 0) p
	JOIN dag_versions v ON v.dag_id = (p.value ->> 'dag_id')::uuid AND v.version = (p.value ->> 'version')::int
	ON CONFLICT DO NOTHING;
	RETURN NULL;
END
$$;

CREATE TRIGGER runs_pin_dags AFTER INSERT ON "runs" FOR EACH ROW
	WHEN (NEW.datasets::text LIKE '%"dag:%') EXECUTE FUNCTION note_pinned_dags();
