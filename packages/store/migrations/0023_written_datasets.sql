-- compatible: adds a trigger, which only results with the new field "written_dataset" set off.

-- Registers the data set that an operator wrote, in the transaction that records its success. The engine commits one
-- success per attempt, so an attempt that was executed twice has one effect.
CREATE FUNCTION register_written_dataset() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_written jsonb := NEW.result -> 'written_dataset';
BEGIN
	-- This is not in the trigger's WHEN, which PostgreSQL parses for every commit of the engine.
	IF NEW.state <> 'succeeded' OR (OLD.state = 'succeeded' AND OLD.attempt = NEW.attempt) THEN
		RETURN NULL;
	END IF;
	-- Two batches may write the same data sets in opposite orders, so they take turns.
	PERFORM pg_advisory_xact_lock(hashtext('celeriac.written_datasets'));
	INSERT INTO datasets AS d (id, name, format, uri, bytes, rows, sha256, rename, columns, reading, created_at)
	VALUES (
		(v_written ->> 'id')::bigint, coalesce(v_written ->> 'name', 'dataset-' || (v_written ->> 'id')), 'parquet',
		v_written ->> 'uri', (v_written ->> 'bytes')::bigint, (v_written ->> 'rows')::bigint, v_written ->> 'sha256',
		'{}', v_written -> 'columns', NULL, now()
	)
	ON CONFLICT (id) DO UPDATE SET
		name = coalesce(v_written ->> 'name', d.name), format = excluded.format, uri = excluded.uri, bytes = excluded.bytes,
		rows = excluded.rows, sha256 = excluded.sha256, rename = excluded.rename, columns = excluded.columns, reading = NULL,
		created_at = excluded.created_at;
	RETURN NULL;
END
$$;
CREATE TRIGGER dataset_written AFTER UPDATE OF state ON "operator_tasks" FOR EACH ROW
	WHEN (NEW.result ? 'written_dataset')
	EXECUTE FUNCTION register_written_dataset();
