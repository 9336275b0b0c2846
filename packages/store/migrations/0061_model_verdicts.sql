-- compatible: it holds only versions with "on_doubt", which earlier releases never write.
-- Whether a new version would take the alias of a version without doubts, or take its place as the newest one, which serves
-- if there is no champion. The caller holds the lock of the row in "models".
CREATE FUNCTION displaces_sound_version(p_name text, p_alias text) RETURNS boolean
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $$
DECLARE
	v_holder int;
	v_newest int;
BEGIN
	SELECT a.version INTO v_holder FROM model_aliases a WHERE a.name = p_name AND a.alias = p_alias;
	IF NOT EXISTS (SELECT 1 FROM model_aliases a WHERE a.name = p_name AND a.alias = 'champion') THEN
		SELECT v.version INTO v_newest FROM model_versions v
		WHERE v.name = p_name AND v.archived_at IS NULL AND v.deployment -> 'held' IS NULL
		ORDER BY v.version DESC LIMIT 1;
	END IF;
	RETURN EXISTS (
		SELECT 1 FROM model_versions v
		WHERE v.name = p_name AND v.version IN (v_holder, v_newest) AND v.deployment -> 'doubts' -> 0 IS NULL
	);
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
BEGIN
	SELECT find_hold_reason(NEW.name, NEW.alias, r) INTO v_reason FROM runs r WHERE r.id = NEW.run_id;
	IF v_reason IS NULL AND NEW.deployment ->> 'on_doubt' = 'hold' AND NEW.deployment -> 'doubts' -> 0 IS NOT NULL
		AND NEW.deployment -> 'held' IS NULL AND displaces_sound_version(NEW.name, NEW.alias) THEN
		v_reason := 'doubtful';
	END IF;
	IF v_reason IS NULL THEN
		RETURN NEW;
	END IF;
	NEW.deployment := NEW.deployment
		|| jsonb_build_object('alias', NULL, 'held', jsonb_build_object('alias', NEW.alias, 'reason', v_reason));
	NEW.alias := NULL;
	-- commit_batch has already cleared the alias column of the version that keeps the alias.
	PERFORM mirror_model_aliases(NEW.name);
	RETURN NEW;
END
$$;
