-- What retention must keep, and what it remembers of deleted runs.

-- Whether the run or one of its ancestors may still read the files of a child: it has not finished before the moment, or,
-- with p_keeps_models, keeps its artifacts for a model version.
CREATE FUNCTION needs_child_files(p_run_id uuid, p_moment timestamptz, p_keeps_models boolean) RETURNS boolean
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
DECLARE
	v_is_old boolean;
	v_parent_id uuid;
BEGIN
	WHILE p_run_id IS NOT NULL LOOP
		SELECT coalesce(r.finished_at < p_moment AND r.created_at < p_moment, false), r.parent_id INTO v_is_old, v_parent_id
		FROM runs r WHERE r.id = p_run_id;
		EXIT WHEN NOT FOUND;
		IF NOT v_is_old OR (p_keeps_models AND EXISTS (SELECT 1 FROM model_versions m WHERE m.run_id = p_run_id)) THEN
			RETURN true;
		END IF;
		p_run_id := v_parent_id;
	END LOOP;
	RETURN false;
END
$$;

-- Lets a backfill tell a due time that never ran from one whose run may have been deleted.
-- A child's due time is its parent's and says nothing about its own DAG.
CREATE FUNCTION note_deleted_runs() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	INSERT INTO deleted_due_spans AS s (dag_id, first_due_at, last_due_at)
	SELECT r.dag_id, min(r.context ->> 'due_at' COLLATE "C"), max(r.context ->> 'due_at' COLLATE "C") FROM deleted r
	WHERE r.context ->> 'due_at' IS NOT NULL AND run_trigger(r.backfill_limit, r.submitted_by) <> 'hand' AND r.parent_id IS NULL
	GROUP BY r.dag_id ORDER BY r.dag_id
	ON CONFLICT (dag_id) DO UPDATE SET
		first_due_at = least(s.first_due_at COLLATE "C", excluded.first_due_at),
		last_due_at = greatest(s.last_due_at COLLATE "C", excluded.last_due_at);
	RETURN NULL;
END
$$;

CREATE TRIGGER runs_deleted AFTER DELETE ON "runs" REFERENCING OLD TABLE AS deleted
	FOR EACH STATEMENT EXECUTE FUNCTION note_deleted_runs();
