-- compatible: adds functions and a trigger. Schedulers of the previous version read a run's pins after its admission.
--
-- Written by hand.

-- What `load_model` loads for name@alias, name/version or a name. `pinModel` in packages/workflows has the same rules.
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
		ORDER BY v.deployment -> 'held' IS NULL DESC, v.version DESC LIMIT 1;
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
		SELECT jsonb_object_agg(k, pin_model(substr(k, length('model:') + 1)))
		FROM jsonb_object_keys(NEW.datasets) k WHERE k LIKE 'model:%'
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
