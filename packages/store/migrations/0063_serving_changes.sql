-- compatible: it adds warnings, and holds only the versions of runs with "asksFirst", which earlier releases never write.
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
--> statement-breakpoint
CREATE FUNCTION read_model_purpose(p_deployment jsonb, OUT target text, OUT task text)
LANGUAGE sql IMMUTABLE
AS $$
	SELECT t.target, coalesce(regexp_replace(p_deployment ->> 'task', '^.*_', ''), CASE
		WHEN jsonb_typeof(p_deployment -> 'classes') = 'array' THEN 'classification' WHEN t.target IS NOT NULL THEN 'regression'
	END)
	FROM (SELECT coalesce(p_deployment ->> 'target', p_deployment #>> '{params,y_col}') AS target) t
$$;
--> statement-breakpoint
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
--> statement-breakpoint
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
--> statement-breakpoint
CREATE FUNCTION review_model_version(p_new model_versions, p_is_held boolean) RETURNS boolean
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $$
DECLARE
	v_change jsonb;
	v_waits boolean;
	v_previous model_versions;
	v_warnings jsonb := '[]';
BEGIN
	IF NOT p_is_held AND (p_new.alias = 'champion' OR NOT EXISTS (SELECT 1 FROM model_aliases a WHERE a.name = p_new.name AND a.alias = 'champion')) THEN
		v_change := compare_with_serving(p_new);
	END IF;
	IF NOT coalesce(p_new.deployment -> 'silence', '[]') ? (v_change ->> 'code') THEN
		SELECT r.inherited ? 'asksFirst' INTO v_waits FROM runs r WHERE r.id = p_new.run_id;
		v_warnings := jsonb_build_array(v_change || jsonb_build_object('message', (v_change ->> 'message') || CASE WHEN v_waits THEN '' ELSE format(
			'. It now serves; to go back: celeriac models rollback %s',
			CASE WHEN p_new.name ~ '^[A-Za-z0-9_./-]+$' THEN p_new.name ELSE '''' || replace(p_new.name, '''', '''\''''') || '''' END
		) END));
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
--> statement-breakpoint
CREATE OR REPLACE FUNCTION hold_model_version() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
AS $$
DECLARE
	v_reason text;
	v_consent jsonb := '{}';
BEGIN
	SELECT find_hold_reason(NEW.name, NEW.alias, r) INTO v_reason FROM runs r WHERE r.id = NEW.run_id;
	IF v_reason IS NULL AND NEW.deployment ->> 'on_doubt' = 'hold' AND NEW.deployment -> 'doubts' -> 0 IS NOT NULL
		AND NEW.deployment -> 'held' IS NULL AND displaces_sound_version(NEW.name, NEW.alias) THEN
		v_reason := 'doubtful';
	END IF;
	-- Released clients refuse a run that has an unknown reason.
	IF review_model_version(NEW, v_reason IS NOT NULL OR NEW.deployment ? 'held') THEN
		v_reason := 'doubtful';
		v_consent := '{"needs_consent": true}';
	END IF;
	IF v_reason IS NULL THEN
		RETURN NEW;
	END IF;
	NEW.deployment := NEW.deployment
		|| jsonb_build_object('alias', NULL, 'held', jsonb_build_object('alias', NEW.alias, 'reason', v_reason) || v_consent);
	NEW.alias := NULL;
	-- commit_batch has already cleared the alias column of the version that keeps the alias.
	PERFORM mirror_model_aliases(NEW.name);
	RETURN NEW;
END
$$;
