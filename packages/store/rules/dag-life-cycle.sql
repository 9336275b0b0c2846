-- Archived and renamed DAGs. As triggers, these rules also bind schedulers that know of neither.

CREATE FUNCTION list_dag_names(p_dag_id uuid) RETURNS text[]
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
BEGIN
	RETURN ARRAY(
		SELECT d.name FROM dags d WHERE d.id = p_dag_id
		UNION ALL
		SELECT f.name FROM former_dag_names f WHERE f.dag_id = p_dag_id
	);
END
$$;

CREATE FUNCTION refuse_former_name() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_name text;
BEGIN
	SELECT d.name INTO v_name FROM former_dag_names f JOIN dags d ON d.id = f.dag_id WHERE f.name = NEW.name;
	IF FOUND THEN
		RAISE EXCEPTION 'the DAG % was renamed to %; use the new name', NEW.name, v_name USING ERRCODE = 'ZD002';
	END IF;
	RETURN NULL;
END
$$;

-- It fires after the insert, which has then waited for a rename that was giving up this name.
CREATE TRIGGER dag_named AFTER INSERT ON "dags" FOR EACH ROW EXECUTE FUNCTION refuse_former_name();

CREATE FUNCTION refuse_archived_dag() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_name text;
BEGIN
	SELECT d.name INTO v_name FROM dags d WHERE d.id = NEW.dag_id AND d.archive IS NOT NULL;
	IF FOUND THEN
		RAISE EXCEPTION 'the DAG % is archived; restore it first', v_name USING ERRCODE = 'ZD001';
	END IF;
	RETURN NULL;
END
$$;

-- A run that was open when the DAG was archived may still call the version that it has pinned.
CREATE TRIGGER run_of_archived_dag AFTER INSERT ON "runs" FOR EACH ROW
	WHEN (NEW.parent_id IS NULL) EXECUTE FUNCTION refuse_archived_dag();

CREATE TRIGGER version_of_archived_dag AFTER INSERT ON "dag_versions" FOR EACH ROW
	EXECUTE FUNCTION refuse_archived_dag();

CREATE FUNCTION note_dag_calls() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	SELECT nullif(jsonb_path_query_array(v.plan, '$.operators[*].wait.dag'), '[]') INTO NEW.calls
	FROM dag_versions v WHERE v.dag_id = NEW.id AND v.version = NEW.latest_version;
	RETURN NEW;
END
$$;

CREATE TRIGGER dag_published BEFORE UPDATE OF latest_version ON "dags" FOR EACH ROW EXECUTE FUNCTION note_dag_calls();
