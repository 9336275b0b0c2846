-- compatible: it holds more versions, with a reason and a notification that release 0.6.0 knows.
CREATE FUNCTION list_grave_doubts(p_deployment jsonb) RETURNS jsonb
LANGUAGE sql IMMUTABLE
AS $$
	SELECT jsonb_path_query_array(
		p_deployment,
		'$.doubts[*] ? (@.code == "leakage" || (@.code == "leaking_feature" && !exists($.has_explained_leak))
			|| (@.code == "no_better_than_baseline" && !exists(@.is_minor)))'
	)
$$;
--> statement-breakpoint
CREATE FUNCTION is_in_doubt(p_deployment jsonb) RETURNS boolean
LANGUAGE sql IMMUTABLE
AS $$
	SELECT p_deployment ? 'objections' OR list_grave_doubts(p_deployment) <> '[]'
$$;
--> statement-breakpoint
CREATE FUNCTION find_other_answers(p_old model_versions, p_new jsonb) RETURNS text
LANGUAGE plpgsql IMMUTABLE
AS $$
DECLARE
	v_was record := read_model_purpose(p_old.deployment);
	v_is record := read_model_purpose(p_new);
	v_old_label text := read_positive_label(p_old.deployment);
	v_new_label text := read_positive_label(p_new);
	v_old_answer jsonb := p_old.deployment #> '{signature,outputs,0}';
	v_new_answer jsonb := p_new #> '{signature,outputs,0}';
BEGIN
	-- A prediction log calls every target "label".
	IF v_is.target <> v_was.target AND NOT (p_old.deployment ? 'has_logged_label' OR p_new ? 'has_logged_label') THEN
		RETURN format('it predicts %s, but v%s predicts %s', to_jsonb(v_is.target), p_old.version, to_jsonb(v_was.target));
	ELSIF v_is.task <> v_was.task THEN
		RETURN format('it is a %s, but v%s is a %s', v_is.task, p_old.version, v_was.task);
	END IF;
	IF p_old.deployment #> '{classes,0}' IS NOT NULL AND p_new #> '{classes,0}' IS NOT NULL THEN
		IF NOT ARRAY(SELECT jsonb_array_elements(p_old.deployment -> 'classes')) && ARRAY(SELECT jsonb_array_elements(p_new -> 'classes')) THEN
			RETURN format('it answers with none of the labels of v%s', p_old.version);
		ELSIF v_new_label IS DISTINCT FROM v_old_label THEN
			RETURN format(
				'it gives the probability of %s, but v%s gives that of %s', coalesce(to_jsonb(v_new_label)::text, 'the predicted label'),
				p_old.version, coalesce(to_jsonb(v_old_label)::text, 'the predicted label')
			);
		END IF;
	END IF;
	IF v_new_answer ? 'list' AND v_old_answer ->> 'type' = 'json' THEN
		RETURN format('it answers lists in tables and tensors (list_answers), but v%s answers JSON text', p_old.version);
	ELSIF v_old_answer ? 'list' AND v_new_answer ->> 'type' = 'json' THEN
		RETURN format('it answers JSON text in tables and tensors (list_answers), but v%s answers lists', p_old.version);
	ELSIF v_new_answer ->> 'type' <> v_old_answer ->> 'type' OR v_new_answer ? 'list' <> v_old_answer ? 'list' THEN
		RETURN format(
			'its answer is a %s%s, but that of v%s is a %s%s', v_new_answer ->> 'type', CASE WHEN v_new_answer ? 'list' THEN ' list' END,
			p_old.version, v_old_answer ->> 'type', CASE WHEN v_old_answer ? 'list' THEN ' list' END
		);
	ELSIF p_old.deployment #> '{signature,outputs,1}' IS NOT NULL AND v_new_answer IS NOT NULL AND p_new #> '{signature,outputs,1}' IS NULL THEN
		RETURN format('it gives no %s, as v%s does', p_old.deployment #>> '{signature,outputs,1,name}', p_old.version);
	END IF;
	RETURN NULL;
END
$$;
--> statement-breakpoint
CREATE FUNCTION find_other_inputs(p_old model_versions, p_new jsonb) RETURNS text
LANGUAGE sql IMMUTABLE
AS $$
	SELECT format(w.words, regexp_replace(string_agg((n -> 'name')::text, ', ' ORDER BY n ->> 'name'), '^(.{200}).+', '\1…'), p_old.version)
	FROM jsonb_path_query(p_new, '$.signature.inputs[*]') n
	LEFT JOIN jsonb_path_query(p_old.deployment, '$.signature.inputs[*]') o ON o -> 'name' = n -> 'name'
	CROSS JOIN LATERAL (SELECT CASE
		WHEN o IS NULL THEN 'it needs the input %s, which v%s does not'
		WHEN n -> 'type' <> o -> 'type' AND (o ->> 'type', n ->> 'type') <> ('datetime', 'string') THEN 'it takes %s as another type than v%s does'
		WHEN n @@ '$.required == true || $.nullable == false' AND o @@ '$.nullable == true && !($.required == true)'
			THEN 'it requires %s, which requests to v%s may omit (require_inputs)'
	END AS words) w
	WHERE w.words IS NOT NULL AND jsonb_typeof(p_old.deployment #> '{signature,inputs}') = 'array'
	GROUP BY w.words ORDER BY w.words LIMIT 1
$$;
--> statement-breakpoint
CREATE FUNCTION compare_model_metrics(p_old model_versions, p_new jsonb) RETURNS jsonb
LANGUAGE plpgsql IMMUTABLE
AS $$
DECLARE
	v_was record := read_model_score(p_old.deployment, 'baseline_mae');
	v_is record := read_model_score(p_new, 'baseline_mae');
	v_metric text;
BEGIN
	IF greatest(v_was.score, v_is.score) > 10 * least(v_was.score, v_is.score) THEN
		RETURN jsonb_build_object('code', 'rows_in_doubt', 'message', format('its labels are on another scale than those of v%s', p_old.version));
	END IF;
	-- The score of such a version is too good, and its cure must not count as worse.
	IF jsonb_path_exists(p_old.deployment, '$.doubts[*].code ? (@ == "copied_rows" || @ == "nearly_perfect")')
		OR (p_old.deployment ? 'is_optimistic' AND NOT p_new ? 'is_optimistic')
	THEN
		RETURN NULL;
	END IF;
	FOREACH v_metric IN ARRAY '{auc,accuracy,mae,rmse}'::text[] LOOP
		v_was := read_model_score(p_old.deployment, v_metric);
		v_is := read_model_score(p_new, v_metric);
		CONTINUE WHEN v_was.score IS NULL OR v_is.score IS NULL;
		-- The loss must exceed 2.5 standard errors. On many rows, it must also be large enough to matter.
		EXIT WHEN (v_is.score - v_was.score) ^ 2 <= 6.25 * (v_was.variance + v_is.variance)
			OR CASE WHEN v_metric IN ('mae', 'rmse') THEN v_is.score <= 1.05 * v_was.score ELSE v_is.score >= v_was.score - 0.01 END;
		RETURN jsonb_build_object('code', 'worse_than_serving', 'message', format(
			'it is clearly worse than v%s: its held-out %s is %s, against %s', p_old.version, v_metric, v_is.shown, v_was.shown
		));
	END LOOP;
	RETURN NULL;
END
$$;
--> statement-breakpoint
CREATE FUNCTION compare_with_version(p_old model_versions, p_new jsonb) RETURNS jsonb
LANGUAGE sql IMMUTABLE
AS $$
	SELECT jsonb_path_query_array(jsonb_build_array(
		jsonb_build_object('code', 'target_changed', 'message', find_other_inputs(p_old, p_new)),
		c -> 'findings',
		CASE WHEN c -> 'is_scored' IS DISTINCT FROM 'true' THEN compare_model_metrics(p_old, p_new) END
	), '$[*] ? (@.message != null)')
	FROM jsonb_path_query_first(p_new, '$.comparisons[*] ? (@.version == $version)', jsonb_build_object('version', p_old.version)) c
$$;
--> statement-breakpoint
CREATE FUNCTION list_objections(p_new model_versions) RETURNS jsonb
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
DECLARE
	v_new jsonb := p_new.deployment;
	v_old model_versions;
	v_sound model_versions;
	v_compared model_versions;
	v_answers text;
	v_found jsonb;
BEGIN
	IF v_new ? 'load_error' THEN
		RETURN jsonb_build_array(jsonb_build_object('code', 'version_not_loaded', 'message', 'it ' || (v_new ->> 'load_error')));
	END IF;
	SELECT * INTO v_old FROM model_versions v WHERE v.name = p_new.name AND v.version = find_serving_version(p_new.name);
	IF NOT FOUND OR v_old.version = p_new.version THEN
		RETURN '[]';
	END IF;
	v_answers := find_other_answers(v_old, v_new);
	IF v_answers IS NOT NULL AND NOT coalesce(v_new -> 'silence', '[]') ? 'target_changed' THEN
		RETURN jsonb_build_array(jsonb_build_object('code', 'target_changed', 'message', v_answers));
	END IF;
	v_found := compare_with_version(v_old, v_new);
	IF is_in_doubt(v_old.deployment) AND v_found <> '[]' THEN
		-- It is enough to stand up to the last sound version, if there was one.
		SELECT * INTO v_sound FROM model_versions v WHERE v.name = p_new.name AND to_jsonb(v.version) = v_old.deployment -> 'sound_version';
		IF NOT FOUND OR compare_with_version(v_sound, v_new) = '[]' THEN
			v_found := '[]';
		END IF;
	ELSIF v_found = '[]' AND NOT EXISTS (SELECT 1 FROM model_versions v WHERE v.name = p_new.name AND v.version >= p_new.version) THEN
		-- Another version may have taken over during the run. The rows are then still judged by the one that served before.
		SELECT * INTO v_compared FROM model_versions v WHERE v.name = p_new.name AND to_jsonb(v.version) = v_new #> '{comparisons,0,version}';
		IF FOUND AND NOT is_in_doubt(v_compared.deployment) AND NOT is_in_doubt(v_old.deployment) THEN
			v_found := coalesce(v_new #> '{comparisons,0,findings}', '[]');
		END IF;
	END IF;
	RETURN to_jsonb(ARRAY(
		SELECT o FROM jsonb_array_elements(v_found || to_jsonb(ARRAY(
			SELECT DISTINCT jsonb_build_object('message', CASE d ->> 'code'
				WHEN 'no_better_than_baseline' THEN 'it is no better than the baseline'
				ELSE format('its score rests on a leak (%s)', d ->> 'code')
			END, 'code', d -> 'code')
			FROM jsonb_array_elements(list_grave_doubts(v_new)) d
			-- Whoever promoted a version despite a leak has said that those columns are known at prediction time.
			WHERE NOT (d ? 'columns' AND EXISTS (
				SELECT 1 FROM model_versions v
				WHERE v.name = p_new.name AND v.version <= v_old.version AND v.deployment ? 'was_held' AND NOT v.deployment ? 'held'
					AND v.deployment -> 'doubts' @> jsonb_build_array(jsonb_build_object('columns', d -> 'columns', 'code', d -> 'code'))
					AND v_old.deployment -> 'doubts' @> jsonb_build_array(jsonb_build_object('columns', d -> 'columns', 'code', d -> 'code'))
			))
		))) o
		WHERE NOT coalesce(v_new -> 'silence', '[]') ? (o ->> 'code')
	));
END
$$;
--> statement-breakpoint
CREATE FUNCTION describe_objections(p_opening text, p_objections jsonb) RETURNS jsonb
LANGUAGE sql IMMUTABLE
AS $$
	SELECT jsonb_build_object('code', p_objections #> '{0,code}', 'message', p_opening || ': ' || string_agg(o ->> 'message', '; '))
	FROM (SELECT jsonb_array_elements(p_objections) AS o LIMIT 3) first_three
	HAVING count(*) > 0
$$;
--> statement-breakpoint
CREATE OR REPLACE FUNCTION compare_with_serving(p_new model_versions) RETURNS jsonb
LANGUAGE sql STABLE
AS $$
	SELECT describe_objections(format('v%s should not serve', p_new.version), list_objections(p_new))
$$;
--> statement-breakpoint
CREATE FUNCTION announce_model_version(p_new model_versions) RETURNS void
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $$
DECLARE
	v_name text := CASE WHEN p_new.name ~ '^[A-Za-z0-9_./-]+$' THEN p_new.name ELSE '''' || replace(p_new.name, '''', '''\''''') || '''' END;
	v_objections jsonb := p_new.deployment -> 'objections';
	v_warning jsonb;
	v_previous model_versions;
	v_warnings jsonb := '[]';
	v_now timestamptz := date_trunc('milliseconds', now());
BEGIN
	IF p_new.deployment #> '{held,needs_consent}' IS NOT NULL THEN
		v_warning := describe_objections(format('v%s is held', p_new.version), v_objections);
		v_warning := jsonb_set(v_warning, '{message}', to_jsonb(concat(
			v_warning ->> 'message', '. v' || find_serving_version(p_new.name) || ' keeps answering',
			CASE WHEN p_new.deployment ? 'load_error' THEN '. Fix the cause, and then run: ' ELSE format('. To serve v%s anyway: ', p_new.version) END,
			format('celeriac models promote %s --version %s', v_name, p_new.version)
		)));
		INSERT INTO notifications (id, run_id, event, target, run, state, attempts, created_at, next_attempt_at)
		SELECT gen_random_uuid(), r.id, 'doubt', t.name, notified_run(r) || jsonb_build_object('heldModel', p_new.name, 'operators', jsonb_build_array(
			v_warning || jsonb_build_object('id', p_new.operator_id, 'state', 'succeeded', 'attempt', p_new.attempt)
		)), 'pending', 0, v_now, v_now
		FROM runs r JOIN dag_versions v ON v.dag_id = r.dag_id AND v.version = r.dag_version
		LEFT JOIN notification_defaults n ON n.id = 1
		CROSS JOIN LATERAL (
			SELECT DISTINCT jsonb_array_elements_text(coalesce(rules -> event, '[]')) AS name
			FROM unnest(ARRAY[v.notify, n.rules]) rules, unnest('{failure,doubt}'::text[]) event
		) t
		WHERE r.id = p_new.run_id;
	ELSIF NOT p_new.deployment ? 'held' THEN
		v_warning := describe_objections(format('v%s should not be promoted', p_new.version), v_objections);
	END IF;
	IF v_warning IS NOT NULL THEN
		v_warnings := jsonb_build_array(v_warning);
	END IF;
	SELECT * INTO v_previous FROM model_versions v WHERE v.name = p_new.name ORDER BY v.version DESC LIMIT 1;
	IF v_warning ->> 'code' IS DISTINCT FROM 'target_changed' AND (
		p_new.deployment ->> 'rows_hash' = v_previous.deployment ->> 'rows_hash' OR p_new.deployment ->> 'data_hash' = v_previous.deployment ->> 'data_hash'
	) THEN
		v_warnings := v_warnings || jsonb_build_object('code', 'same_rows', 'message', format(
			'v%s was trained on exactly the rows of v%s', p_new.version, v_previous.version
		));
	END IF;
	UPDATE operator_tasks t SET result = jsonb_set(t.result, '{warnings}', coalesce(t.result -> 'warnings', '[]') || v_warnings)
	WHERE v_warnings <> '[]' AND t.run_id = p_new.run_id AND t.ordinal = p_new.operator_ordinal AND t.attempt = p_new.attempt;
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
	v_objections jsonb;
	v_hold jsonb;
BEGIN
	-- A column that predicted the label nearly as well for a sound version is a strong feature, and no leak.
	IF NEW.deployment #> '{comparisons,0,explains_leak}' IS NOT NULL AND EXISTS (
		SELECT 1 FROM model_versions v
		WHERE v.name = NEW.name AND to_jsonb(v.version) = NEW.deployment #> '{comparisons,0,version}' AND NOT is_in_doubt(v.deployment)
	) THEN
		NEW.deployment := NEW.deployment || '{"has_explained_leak": true}';
	END IF;
	v_objections := list_objections(NEW);
	IF v_objections <> '[]' THEN
		NEW.deployment := NEW.deployment || jsonb_build_object('objections', v_objections, 'sound_version', (
			SELECT CASE WHEN is_in_doubt(v.deployment) THEN v.deployment -> 'sound_version' ELSE to_jsonb(v.version) END
			FROM model_versions v WHERE v.name = NEW.name AND v.version = find_serving_version(NEW.name)
		));
	END IF;
	SELECT jsonb_build_object('reason', reason) INTO v_hold
	FROM runs r, find_hold_reason(NEW.name, NEW.alias, r) reason WHERE r.id = NEW.run_id AND reason IS NOT NULL;
	IF v_hold IS NULL AND v_objections <> '[]' AND NOT NEW.deployment ? 'held' AND (
		NEW.alias = 'champion' OR NOT EXISTS (SELECT 1 FROM model_aliases a WHERE a.name = NEW.name AND a.alias = 'champion')
	) THEN
		v_hold := '{"reason": "doubtful", "needs_consent": true}';
	END IF;
	IF v_hold IS NOT NULL THEN
		NEW.deployment := NEW.deployment || jsonb_build_object('alias', NULL, 'held', v_hold || jsonb_build_object('alias', NEW.alias));
		NEW.alias := NULL;
		-- commit_batch has already cleared the alias column of the version that keeps the alias.
		PERFORM mirror_model_aliases(NEW.name);
	END IF;
	PERFORM announce_model_version(NEW);
	RETURN NEW;
END
$$;
--> statement-breakpoint
DROP FUNCTION review_model_version, find_breaking_change, displaces_sound_version;
--> statement-breakpoint
-- A source with `on_doubt: warn` would now be refused.
UPDATE dag_versions SET source_changes = NULL WHERE source LIKE '%on_doubt%';
