-- compatible: a held model version no longer answers requests that name no version. One that answers them now, because its
-- model has no other, is marked so that it goes on doing so. Earlier schedulers ignore the mark.

UPDATE model_versions v SET deployment = jsonb_set(v.deployment, '{held,serves}', 'true')
FROM (
	SELECT name, max(version) AS version FROM model_versions WHERE archived_at IS NULL
	GROUP BY name HAVING bool_and(coalesce(jsonb_typeof(deployment -> 'held') = 'object', false))
) served
WHERE v.name = served.name AND v.version = served.version
	AND NOT EXISTS (SELECT 1 FROM model_aliases a WHERE a.name = v.name AND a.alias = 'champion');

-- As in 0022, except that a name alone never means a held version.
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
		ORDER BY v.deployment -> 'held' IS NULL DESC, v.version DESC LIMIT 1;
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
