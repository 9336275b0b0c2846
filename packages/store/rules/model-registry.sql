-- Registering a model version, and whether it gets its alias.

-- Decides whether a new model version may change what is served. A held version gets no alias, and "held" in its
-- deployment says why. The caller has locked the row in "models", so two runs cannot both think that they are the latest.
-- A child follows the rules of its parent, and a replacement those of its original. displaces_later_version applies to
-- every kind of run.
-- A plan asks too, with a row that is not stored yet.
CREATE FUNCTION find_hold_reason(p_name text, p_alias text, p_run runs) RETURNS text
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
AS $$
DECLARE
	v_trigger text;
BEGIN
	IF p_run.moves_aliases THEN
		RETURN NULL;
	END IF;
	v_trigger := coalesce(p_run.parent ->> 'trigger', p_run.original_trigger, run_trigger(p_run.backfill_limit, p_run.submitted_by));
	IF p_run.is_draft THEN
		RETURN 'draft';
	ELSIF v_trigger = 'backfill' OR NOT p_run.moves_aliases THEN
		RETURN 'backfill';
	-- A scheduled run may be late or run again, and a partial run inherits its due time.
	ELSIF (v_trigger IN ('schedule', 'event') OR p_run.selection ?| ARRAY['from', 'only', 'reuse'] OR p_run.parent ? 'isPartial') AND EXISTS (
		SELECT 1 FROM model_versions v JOIN runs r ON r.id = v.run_id
		WHERE v.name = p_name AND r.dag_id = p_run.dag_id
			AND coalesce((r.context ->> 'due_at')::timestamptz, r.created_at) > (p_run.context ->> 'due_at')::timestamptz
			AND v.deployment -> 'held' IS NULL AND v.deployment ->> 'alias' IS NOT DISTINCT FROM p_alias
	) THEN
		RETURN 'older_due_time';
	ELSIF displaces_later_version(p_name, p_alias, p_run) THEN
		RETURN 'older_due_time';
	END IF;
	RETURN NULL;
END
$$;

-- A version that has objections is held if it would serve. As a candidate beside a champion, it only gets a warning.
CREATE FUNCTION hold_model_version() RETURNS trigger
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

CREATE TRIGGER model_version_held BEFORE INSERT ON "model_versions" FOR EACH ROW EXECUTE FUNCTION hold_model_version();

-- A new version displaces the holder of its alias. Without a champion, it also displaces the newest version, but that must
-- not cost it its alias if two DAGs deploy one model side by side. The caller holds the lock of the row in "models".
CREATE FUNCTION displaces_later_version(p_name text, p_alias text, p_run runs) RETURNS boolean
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_sort = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $$
DECLARE
	v_holder uuid;
	v_newest uuid;
BEGIN
	SELECT v.run_id INTO v_holder FROM model_versions v
	WHERE v.name = p_name AND v.version = (SELECT a.version FROM model_aliases a WHERE a.name = p_name AND a.alias = p_alias);
	IF NOT EXISTS (SELECT 1 FROM model_aliases a WHERE a.name = p_name AND a.alias = 'champion') THEN
		SELECT v.run_id INTO v_newest FROM model_versions v
		WHERE v.name = p_name AND v.archived_at IS NULL AND v.deployment -> 'held' IS NULL
		ORDER BY v.version DESC LIMIT 1;
		IF p_alias IS NOT NULL AND NOT EXISTS (SELECT 1 FROM runs r WHERE r.id = v_newest AND r.dag_id = p_run.dag_id) THEN
			v_newest := NULL;
		END IF;
	END IF;
	RETURN coalesce(greatest(run_due_at(v_holder), run_due_at(v_newest)) > least(
		(p_run.context ->> 'due_at')::timestamptz, p_run.created_at,
		run_due_at(coalesce(p_run.parent_id, p_run.original_id, (p_run.selection ->> 'reuse')::uuid))
	), false);
END
$$;

-- A version is its run's submitter's, whichever scheduler registers it. "register_model_version" copies the name to the history.
CREATE FUNCTION name_model_version_creator() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	NEW.created_by := (SELECT r.submitted_by FROM runs r WHERE r.id = NEW.run_id);
	RETURN NEW;
END
$$;

CREATE TRIGGER model_version_creator BEFORE INSERT ON "model_versions" FOR EACH ROW WHEN (NEW.created_by IS NULL)
	EXECUTE FUNCTION name_model_version_creator();

-- Whoever inserts a version holds the lock of its row in "models".
CREATE FUNCTION register_model_version() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
AS $$
DECLARE
	v_previous int;
	v_revision int;
BEGIN
	IF NEW.alias IS NOT NULL THEN
		SELECT a.version INTO v_previous FROM model_aliases a WHERE a.name = NEW.name AND a.alias = NEW.alias;
		INSERT INTO model_aliases (name, alias, version) VALUES (NEW.name, NEW.alias, NEW.version)
		ON CONFLICT (name, alias) DO UPDATE SET version = excluded.version;
		PERFORM mirror_model_aliases(NEW.name);
	END IF;
	UPDATE models m SET revision = m.revision + 1 WHERE m.name = NEW.name RETURNING m.revision INTO v_revision;
	INSERT INTO model_changes (name, revision, kind, version, alias, previous_version, actor, at)
	VALUES (NEW.name, v_revision, 'registered', NEW.version, NEW.alias, v_previous, NEW.created_by, now());
	RETURN NULL;
END
$$;

CREATE TRIGGER model_version_registered AFTER INSERT ON "model_versions" FOR EACH ROW EXECUTE FUNCTION register_model_version();

-- Planner settings as in commit_batch, and for its reason.
CREATE FUNCTION mirror_model_aliases(p_name text) RETURNS void
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
AS $$
BEGIN
	-- First away, then in: "model_versions_alias_key" is checked row by row.
	UPDATE model_versions v SET alias = NULL
	WHERE v.name = p_name AND v.alias IS NOT NULL AND v.alias IS DISTINCT FROM (
		SELECT a.alias FROM model_aliases a WHERE a.name = v.name AND a.version = v.version
		ORDER BY a.alias <> 'champion', a.alias <> 'candidate', a.alias COLLATE "C" LIMIT 1
	);
	UPDATE model_versions v SET alias = (
		SELECT a.alias FROM model_aliases a WHERE a.name = v.name AND a.version = v.version
		ORDER BY a.alias <> 'champion', a.alias <> 'candidate', a.alias COLLATE "C" LIMIT 1
	)
	WHERE v.name = p_name AND v.alias IS NULL
		AND v.version IN (SELECT a.version FROM model_aliases a WHERE a.name = p_name);
END
$$;
