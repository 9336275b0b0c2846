-- A run writes only the models and data sets of its DAG's team.

-- src/operations/commit-batch.ts reads the error, and the engine fails the operator with it. A new object has no owner.
CREATE FUNCTION require_owner(p_kind text, p_name text, p_owner text, p_team text) RETURNS void
LANGUAGE plpgsql
AS $$
BEGIN
	IF p_owner <> p_team THEN
		RAISE EXCEPTION '% % belongs to the team %', p_kind, p_name, p_owner USING ERRCODE = 'ZC005',
			DETAIL = jsonb_build_object('kind', p_kind, 'name', p_name, 'owner', p_owner, 'team', p_team)::text;
	END IF;
END
$$;

-- The first version gives the model to its run's team. The caller holds the lock of the row in "models".
CREATE FUNCTION claim_model() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_team text := (SELECT d.team FROM dags d WHERE d.id = (SELECT r.dag_id FROM runs r WHERE r.id = NEW.run_id));
BEGIN
	IF NEW.version = 1 THEN
		UPDATE models m SET team = v_team WHERE m.name = NEW.name AND m.team <> v_team;
	ELSE
		PERFORM require_owner('model', NEW.name, m.team, v_team) FROM models m WHERE m.name = NEW.name;
	END IF;
	RETURN NEW;
END
$$;

CREATE TRIGGER model_version_claimed BEFORE INSERT ON "model_versions" FOR EACH ROW EXECUTE FUNCTION claim_model();
