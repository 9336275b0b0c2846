-- Registering a version of a DAG.

-- A document that is submitted again after others points "latest_version" back to its version. Earlier schedulers count
-- on from there when they register a new one, and would give a number for the second time. They set "latest_at" in the
-- same statement; pointing to a version that exists does not.
CREATE FUNCTION number_dag_version() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	NEW.latest_version := GREATEST(NEW.latest_version, (SELECT max(v.version) + 1 FROM dag_versions v WHERE v.dag_id = NEW.id));
	RETURN NEW;
END
$$;

CREATE TRIGGER dag_version_number BEFORE UPDATE ON "dags" FOR EACH ROW
	WHEN (NEW.latest_version = OLD.latest_version + 1 AND NEW.latest_at <> OLD.latest_at)
	EXECUTE FUNCTION number_dag_version();

-- Earlier schedulers refuse wait, run, command, http and finally by themselves. These keys they would only warn of.
CREATE FUNCTION refuse_misread_document() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	IF NEW.document ? 'timeout' OR NEW.document -> 'dag' ? 'timeout' OR NEW.source ~ '\$\{\{\s*operators\.'
		OR jsonb_path_exists(NEW.document, '$.dag.operator_details.* ? (exists(@.for_each) || exists(@.allow_failure))')
	THEN
		RAISE EXCEPTION 'this document needs a newer scheduler' USING ERRCODE = 'ZC003';
	END IF;
	RETURN NEW;
END
$$;

CREATE TRIGGER document_misread BEFORE INSERT ON "dag_versions" FOR EACH ROW
	WHEN (NEW.plan_format IS NULL) EXECUTE FUNCTION refuse_misread_document();

-- Release 0.3 counts on from the highest version, which is negative if the DAG has only unnumbered drafts.
CREATE FUNCTION number_first_version() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	NEW.version := 1;
	RETURN NEW;
END
$$;

CREATE TRIGGER first_version_numbered BEFORE INSERT ON "dag_versions" FOR EACH ROW
	WHEN (NEW.version < 1 AND NEW.content_hash NOT LIKE 'draft-%') EXECUTE FUNCTION number_first_version();

-- Release 0.2 counts in the same way, but stores the number in "latest_version" first.
CREATE FUNCTION point_to_first_version() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	NEW.latest_version := 1;
	RETURN NEW;
END
$$;

CREATE TRIGGER dag_first_version BEFORE UPDATE OF "latest_version" ON "dags" FOR EACH ROW
	WHEN (NEW.latest_version < 1 AND NEW.latest_at <> OLD.latest_at) EXECUTE FUNCTION point_to_first_version();
