-- Which version of a model serves, and what its callers would lose if another took its place.

-- A held version serves only as the champion, or if the migration "held_versions" found it serving. Without a champion, a
-- canary or shadow keeps to its share for as long as another version can answer the rest.
CREATE FUNCTION find_serving_version(p_name text) RETURNS int
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $$
BEGIN
	RETURN coalesce(
		(SELECT a.version FROM model_aliases a WHERE a.name = p_name AND a.alias = 'champion'),
		(SELECT v.version FROM model_versions v WHERE v.name = p_name AND v.archived_at IS NULL AND v.deployment -> 'held' IS NULL
			AND v.version <> ALL (ARRAY(SELECT t.version FROM model_traffic t WHERE t.name = p_name))
			ORDER BY v.version DESC LIMIT 1),
		(SELECT v.version FROM model_versions v WHERE v.name = p_name AND v.archived_at IS NULL AND v.deployment -> 'held' IS NULL
			ORDER BY v.version DESC LIMIT 1),
		(SELECT v.version FROM model_versions v WHERE v.name = p_name AND v.archived_at IS NULL
			AND v.deployment -> 'held' -> 'serves' IS NOT NULL ORDER BY v.version DESC LIMIT 1)
	);
END
$$;

-- What a deployment predicts. Imports and the versions of release 0.5 record neither "target" nor "task".
CREATE FUNCTION read_model_purpose(p_deployment jsonb, OUT target text, OUT task text)
LANGUAGE sql IMMUTABLE
AS $$
	SELECT t.target, coalesce(regexp_replace(p_deployment ->> 'task', '^.*_', ''), CASE
		WHEN jsonb_typeof(p_deployment -> 'classes') = 'array' THEN 'classification' WHEN t.target IS NOT NULL THEN 'regression'
	END)
	FROM (SELECT coalesce(p_deployment ->> 'target', p_deployment #>> '{params,y_col}') AS target) t
$$;

-- A held-out score, its squared standard error, and its first three digits. Users' code reports metrics too, so no value may
-- raise an error here. A score without a number of rows is taken to rest on 100.
CREATE FUNCTION read_model_score(p_deployment jsonb, p_metric text, OUT score numeric, OUT variance numeric, OUT shown numeric)
LANGUAGE sql IMMUTABLE
AS $$
	SELECT s.score, CASE p_metric
		WHEN 'auc' THEN greatest(s.score * (1 - s.score), 0) / greatest(coalesce(2 * least(s.positives, s.size - s.positives), s.size), 1)
		WHEN 'accuracy' THEN greatest(s.score * (1 - s.score), 0) / s.size
		ELSE s.score * s.score / s.size
	END, trim_scale(round(s.score, greatest(2 - floor(log(greatest(abs(s.score), 1e-12)))::int, 0)))
	FROM (
		SELECT max(m.number) FILTER (WHERE m.name = p_metric) AS score, max(m.number) FILTER (WHERE m.name = 'positives') AS positives,
			greatest(coalesce(max(m.number) FILTER (WHERE m.name = 'rows'), 100), 1) AS size
		FROM (
			SELECT name, CASE WHEN jsonb_typeof(p_deployment -> 'metrics' -> name) = 'number' THEN (p_deployment -> 'metrics' -> name)::numeric END AS number
			FROM unnest(ARRAY[p_metric, 'positives', 'rows']) name
		) m
	) s
$$;

-- The label whose probability a version answers, as text. `readPositiveLabel` in packages/core has the same rules.
-- Versions of release 0.6.0 and earlier lack "positive". Their "positive_label" is the evaluation's, which may differ.
CREATE FUNCTION read_positive_label(p_deployment jsonb) RETURNS text
LANGUAGE sql IMMUTABLE
AS $$
	SELECT CASE
		WHEN p_deployment ? 'positive' THEN p_deployment ->> 'positive'
		WHEN jsonb_typeof(p_deployment #> '{classes,0}') = 'boolean' AND l.named IN ('0', '1') THEN (l.named = '1')::text
		WHEN l.named IS NOT NULL THEN l.named
		WHEN p_deployment -> 'params' ? 'pre_value' AND p_deployment #> '{params,rare_positive}' IS DISTINCT FROM 'true' THEN l.greater
		ELSE coalesce(p_deployment ->> 'positive_label', l.greater)
	END
	FROM (
		SELECT p_deployment #>> '{params,pre_value}' AS named,
			CASE WHEN p_deployment #> '{classes,2}' IS NULL THEN p_deployment #>> '{classes,1}' END AS greater
	) l
$$;

-- How a deployment would break the callers of the serving version, or null. Such a version is always held.
CREATE FUNCTION find_breaking_change(p_old model_versions, p_new jsonb) RETURNS text
LANGUAGE plpgsql IMMUTABLE
AS $$
DECLARE
	v_was text := read_positive_label(p_old.deployment);
	v_is text := read_positive_label(p_new);
	v_old_answer jsonb := p_old.deployment #> '{signature,outputs,0}';
	v_new_answer jsonb := p_new #> '{signature,outputs,0}';
	v_required text;
BEGIN
	IF v_is IS DISTINCT FROM v_was AND p_old.deployment #> '{classes,0}' IS NOT NULL AND p_new #> '{classes,0}' IS NOT NULL THEN
		RETURN format(
			'gives the probability of %s, but v%s gives that of %s', coalesce(to_jsonb(v_is)::text, 'the predicted label'),
			p_old.version, coalesce(to_jsonb(v_was)::text, 'the predicted label')
		);
	ELSIF v_new_answer ? 'list' AND v_old_answer ->> 'type' = 'json' THEN
		RETURN format('answers lists in tables and tensors (list_answers), but v%s answers JSON text', p_old.version);
	ELSIF v_old_answer ? 'list' AND v_new_answer ->> 'type' = 'json' THEN
		RETURN format('answers JSON text in tables and tensors (list_answers), but v%s answers lists', p_old.version);
	END IF;
	SELECT string_agg(n.name::text, ', ' ORDER BY n.name::text) INTO v_required FROM (
		SELECT jsonb_path_query(p_new, '$.signature.inputs[*] ? (@.required == true || @.nullable == false).name') AS name
		INTERSECT
		SELECT jsonb_path_query(p_old.deployment, '$.signature.inputs[*] ? (@.nullable == true && !(@.required == true)).name')
	) n;
	IF v_required IS NOT NULL THEN
		RETURN format('requires %s, which requests to v%s may omit (require_inputs)', regexp_replace(v_required, '^(.{200}).+', '\1…'), p_old.version);
	END IF;
	RETURN NULL;
END
$$;

-- The warning for letting this version serve in place of the one that does, or null if callers would lose nothing.
CREATE FUNCTION compare_with_serving(p_new model_versions) RETURNS jsonb
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
DECLARE
	v_old model_versions;
	v_was record;
	v_is record;
	v_old_spread numeric;
	v_new_spread numeric := (read_model_score(p_new.deployment, 'baseline_mae')).score;
	v_metric text;
	v_finding text;
BEGIN
	SELECT * INTO v_old FROM model_versions v WHERE v.name = p_new.name AND v.version = find_serving_version(p_new.name);
	IF NOT FOUND OR v_old.version = p_new.version THEN
		RETURN NULL;
	END IF;
	v_was := read_model_purpose(v_old.deployment);
	v_is := read_model_purpose(p_new.deployment);
	v_old_spread := (read_model_score(v_old.deployment, 'baseline_mae')).score;
	IF v_is.target <> v_was.target THEN
		v_finding := format('predicts %s, but v%s predicts %s', to_jsonb(v_is.target), v_old.version, to_jsonb(v_was.target));
	ELSIF v_is.task <> v_was.task THEN
		v_finding := format('is a %s, but v%s is a %s', v_is.task, v_old.version, v_was.task);
	ELSIF v_old.deployment #> '{classes,0}' IS NOT NULL AND p_new.deployment #> '{classes,0}' IS NOT NULL
		AND NOT ARRAY(SELECT jsonb_array_elements(v_old.deployment -> 'classes')) && ARRAY(SELECT jsonb_array_elements(p_new.deployment -> 'classes'))
	THEN
		v_finding := format('answers with none of the labels of v%s', v_old.version);
	ELSIF greatest(v_old_spread, v_new_spread) > 10 * least(v_old_spread, v_new_spread) THEN
		v_finding := format('has labels on another scale than v%s, as if their unit had changed', v_old.version);
	ELSE
		v_finding := find_breaking_change(v_old, p_new.deployment);
	END IF;
	IF v_finding IS NOT NULL THEN
		RETURN jsonb_build_object('code', 'target_changed', 'message', format('v%s %s', p_new.version, v_finding));
	END IF;
	-- The score of a leaking version is too good, and its cure must not count as worse.
	IF jsonb_path_exists(v_old.deployment, '$.doubts[*].code ? (@ != "no_better_than_baseline" && @ != "similar_labels")')
		OR (v_old.deployment ? 'is_optimistic' AND NOT p_new.deployment ? 'is_optimistic')
	THEN
		RETURN NULL;
	END IF;
	FOREACH v_metric IN ARRAY '{auc,accuracy,mae,rmse}'::text[] LOOP
		v_was := read_model_score(v_old.deployment, v_metric);
		v_is := read_model_score(p_new.deployment, v_metric);
		CONTINUE WHEN v_was.score IS NULL OR v_is.score IS NULL;
		-- The loss must exceed 2.5 standard errors. On many rows, it must also be large enough to matter.
		EXIT WHEN (v_is.score - v_was.score) ^ 2 <= 6.25 * (v_was.variance + v_is.variance)
			OR CASE WHEN v_metric IN ('mae', 'rmse') THEN v_is.score <= 1.05 * v_was.score ELSE v_is.score >= v_was.score - 0.01 END;
		RETURN jsonb_build_object('code', 'worse_than_serving', 'message', format(
			'v%s is clearly worse than v%s: its held-out %s is %s, against %s', p_new.version, v_old.version, v_metric,
			v_is.shown, v_was.shown
		));
	END LOOP;
	RETURN NULL;
END
$$;

-- Warns of a version that takes the place of the serving one, and of one that has learnt nothing new. Returns true if the
-- version must wait for consent, because it would break callers or its run's submitter asks first. The caller holds the lock
-- of the row in "models".
CREATE FUNCTION review_model_version(p_new model_versions, p_is_held boolean) RETURNS boolean
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $$
DECLARE
	v_change jsonb;
	v_waits boolean;
	v_name text := CASE WHEN p_new.name ~ '^[A-Za-z0-9_./-]+$' THEN p_new.name ELSE '''' || replace(p_new.name, '''', '''\''''') || '''' END;
	v_advice text;
	v_previous model_versions;
	v_warnings jsonb := '[]';
BEGIN
	IF NOT p_is_held AND (p_new.alias = 'champion' OR NOT EXISTS (SELECT 1 FROM model_aliases a WHERE a.name = p_new.name AND a.alias = 'champion')) THEN
		v_change := compare_with_serving(p_new);
	END IF;
	IF NOT coalesce(p_new.deployment -> 'silence', '[]') ? (v_change ->> 'code') THEN
		SELECT r.inherited ? 'asksFirst' INTO v_waits FROM runs r WHERE r.id = p_new.run_id;
		IF v_waits THEN
			v_advice := '';
		ELSIF EXISTS (
			SELECT 1 FROM model_versions v WHERE v.name = p_new.name AND v.version = find_serving_version(p_new.name)
				AND find_breaking_change(v, p_new.deployment) IS NOT NULL
		) THEN
			v_waits := true;
			-- A promotion makes a champion, and later candidates would then stop taking over.
			v_advice := '. It is held; once its callers are ready, promote it with: celeriac models ' || CASE p_new.alias
				WHEN 'champion' THEN format('promote %s --version %s', v_name, p_new.version)
				ELSE format('alias set %s %s %s', v_name, coalesce(p_new.alias, 'candidate'), p_new.version)
			END;
		ELSE
			v_advice := format('. It now serves; to go back: celeriac models rollback %s', v_name);
		END IF;
		v_warnings := jsonb_build_array(v_change || jsonb_build_object('message', (v_change ->> 'message') || v_advice));
	END IF;
	SELECT * INTO v_previous FROM model_versions v WHERE v.name = p_new.name ORDER BY v.version DESC LIMIT 1;
	IF v_change ->> 'code' IS DISTINCT FROM 'target_changed' AND (
		p_new.deployment ->> 'rows_hash' = v_previous.deployment ->> 'rows_hash' OR p_new.deployment ->> 'data_hash' = v_previous.deployment ->> 'data_hash'
	) THEN
		v_warnings := v_warnings || jsonb_build_object('code', 'same_rows', 'message', format(
			'v%s was trained on exactly the rows of v%s', p_new.version, v_previous.version
		));
	END IF;
	UPDATE operator_tasks t SET result = jsonb_set(t.result, '{warnings}', coalesce(t.result -> 'warnings', '[]') || v_warnings)
	WHERE v_warnings <> '[]' AND t.run_id = p_new.run_id AND t.ordinal = p_new.operator_ordinal AND t.attempt = p_new.attempt;
	RETURN coalesce(v_waits, false);
END
$$;
