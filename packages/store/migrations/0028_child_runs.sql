-- compatible: adds two columns that may be null, a table, indexes and functions. The functions that it replaces take the
-- same calls, and treat the runs of earlier versions as they did.
--
-- Written by hand. Building the indexes reads the table, but no finished run of an earlier version is in them.

-- Takes all locks or none, as 0018 does, because schedulers lock these tables in several orders.
DO $$
BEGIN
	LOOP
		BEGIN
			SET LOCAL lock_timeout = '200ms';
			LOCK TABLE dag_versions IN SHARE ROW EXCLUSIVE MODE;
			LOCK TABLE runs IN ACCESS EXCLUSIVE MODE;
			SET LOCAL lock_timeout TO DEFAULT;
			RETURN;
		EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
			PERFORM pg_sleep(0.2);
		END;
	END LOOP;
END
$$;

ALTER TABLE "runs" ADD COLUMN "parent_id" uuid;
ALTER TABLE "runs" ADD COLUMN "parent" jsonb;
CREATE INDEX "runs_children" ON "runs" USING btree ("parent_id","created_at","id") WHERE "runs"."parent_id" is not null;
CREATE INDEX "runs_waiting_children" ON "runs" USING btree ("dag_id","created_at","id") WHERE "runs"."state" = 'queued' and "runs"."admitted_at" is null and "runs"."parent_id" is not null;
CREATE INDEX "runs_active_roots" ON "runs" USING btree ("dag_id","dag_version") WHERE "runs"."parent_id" is null and ("runs"."state" in ('running', 'cancelling') or ("runs"."state" = 'queued' and "runs"."admitted_at" is not null));

CREATE TABLE "pinned_dag_versions" (
	"run_id" uuid NOT NULL,
	"dag_id" uuid NOT NULL,
	"version" integer NOT NULL,
	CONSTRAINT "pinned_dag_versions_pkey" PRIMARY KEY("run_id","dag_id")
);
ALTER TABLE "pinned_dag_versions" ADD CONSTRAINT "pinned_dag_versions_run_id_runs_id_fk" FOREIGN KEY ("run_id") REFERENCES "runs"("id") ON DELETE cascade ON UPDATE no action;
ALTER TABLE "pinned_dag_versions" ADD CONSTRAINT "pinned_dag_versions_version_fkey" FOREIGN KEY ("dag_id","version") REFERENCES "dag_versions"("dag_id","version") ON DELETE no action ON UPDATE no action;
CREATE INDEX "pinned_dag_versions_of_version" ON "pinned_dag_versions" USING btree ("dag_id","version");

-- Notes the versions that a new run may call, so that retention keeps them. As a trigger, it covers every way to start one.
CREATE FUNCTION note_pinned_dags() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	INSERT INTO pinned_dag_versions (run_id, dag_id, version)
	SELECT NEW.id, v.dag_id, v.version
	FROM (SELECT value FROM jsonb_each(NEW.datasets) WHERE key LIKE 'dag:%' OFFSET 0) p
	JOIN dag_versions v ON v.dag_id = (p.value ->> 'dag_id')::uuid AND v.version = (p.value ->> 'version')::int
	ON CONFLICT DO NOTHING;
	RETURN NULL;
END
$$;
CREATE TRIGGER runs_pin_dags AFTER INSERT ON "runs" FOR EACH ROW
	WHEN (NEW.datasets::text LIKE '%"dag:%') EXECUTE FUNCTION note_pinned_dags();

-- Counts the runs that hold a place under the overall limit, no further than that limit. A run and its descendants hold
-- one place. A run that only waits for times, polls or people holds none, but finding those costs a look at their operator
-- tasks. So that is done only on request, at the limit, and for DAG versions that can wait.
CREATE FUNCTION count_active_runs(p_limit int, p_is_exact boolean) RETURNS int
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $$
DECLARE
	v_count int := 0;
	v_group record;
	v_calls int[];
BEGIN
	IF NOT p_is_exact THEN
		SELECT count(*) INTO v_count FROM (
			SELECT 1 FROM runs
			WHERE parent_id IS NULL AND (state IN ('running', 'cancelling') OR (state = 'queued' AND admitted_at IS NOT NULL))
			LIMIT p_limit
		) a;
		RETURN v_count;
	END IF;
	FOR v_group IN
		SELECT dag_id, dag_version, count(*) AS runs, sum(count(*)) OVER () AS total FROM runs
		WHERE parent_id IS NULL AND (state IN ('running', 'cancelling') OR (state = 'queued' AND admitted_at IS NOT NULL))
		GROUP BY dag_id, dag_version
	LOOP
		IF v_group.total < p_limit THEN
			RETURN v_group.total;
		END IF;
		IF EXISTS (
			SELECT 1 FROM dag_versions v WHERE v.dag_id = v_group.dag_id AND v.version = v_group.dag_version AND v.plan_format > 1
		) THEN
			SELECT array_agg(o::int) INTO v_calls
			FROM dag_versions v, jsonb_path_query(v.plan, '$.operators[*] ? (@.wait.kind == "run").ordinal') o
			WHERE v.dag_id = v_group.dag_id AND v.version = v_group.dag_version;
			SELECT count(*) INTO v_group.runs FROM runs r
			WHERE r.dag_id = v_group.dag_id AND r.dag_version = v_group.dag_version AND r.parent_id IS NULL
				AND (r.state IN ('running', 'cancelling') OR (r.state = 'queued' AND r.admitted_at IS NOT NULL))
				AND (r.state <> 'running' OR (
					SELECT 1 FROM operator_tasks t WHERE t.run_id = r.id AND (
						t.state IN ('ready', 'queued', 'running', 'retry_wait') OR (t.state = 'waiting' AND t.ordinal = ANY (v_calls))
					) LIMIT 1
				) IS NOT NULL);
		END IF;
		v_count := v_count + v_group.runs;
		EXIT WHEN v_count >= p_limit;
	END LOOP;
	RETURN least(v_count, p_limit);
END
$$;

-- The oldest waiting children that the limits of their own DAGs have room for. The caller holds the lock of admit_runs.
CREATE FUNCTION list_admissible_children(p_limit int) RETURNS uuid[]
LANGUAGE plpgsql
AS $$
BEGIN
	RETURN ARRAY(
		WITH RECURSIVE waiting_dags AS (
			(
				SELECT dag_id FROM runs WHERE state = 'queued' AND admitted_at IS NULL AND parent_id IS NOT NULL
				ORDER BY dag_id LIMIT 1
			)
			UNION ALL
			SELECT (
				SELECT r.dag_id FROM runs r
				WHERE r.state = 'queued' AND r.admitted_at IS NULL AND r.parent_id IS NOT NULL AND r.dag_id > w.dag_id
				ORDER BY r.dag_id LIMIT 1
			)
			FROM waiting_dags w WHERE w.dag_id IS NOT NULL
		)
		SELECT c.id FROM waiting_dags w
		JOIN dags d ON d.id = w.dag_id
		CROSS JOIN LATERAL (
			SELECT count(*) AS active FROM (
				SELECT 1 FROM runs r
				WHERE d.max_active_runs IS NOT NULL AND r.dag_id = d.id
					AND (r.state IN ('running', 'cancelling') OR (r.state = 'queued' AND r.admitted_at IS NOT NULL))
				LIMIT d.max_active_runs
			) a
		) n
		CROSS JOIN LATERAL (
			SELECT r.id, r.created_at FROM runs r
			WHERE r.dag_id = d.id AND r.state = 'queued' AND r.admitted_at IS NULL AND r.parent_id IS NOT NULL
			ORDER BY r.created_at, r.id LIMIT least(p_limit, d.max_active_runs - n.active)
		) c
		ORDER BY c.created_at, c.id LIMIT p_limit
	);
END
$$;

-- Returns the runs that it admitted. A row that an engine is writing (a cancel) is left for the next call, because
-- waiting for it could be a deadlock.
CREATE FUNCTION mark_admitted(p_ids uuid[]) RETURNS uuid[]
LANGUAGE plpgsql
AS $$
BEGIN
	WITH free AS (
		SELECT r.id FROM runs r WHERE r.id = ANY (p_ids) AND r.state = 'queued' AND r.admitted_at IS NULL
		FOR UPDATE SKIP LOCKED
	), let_through AS (
		UPDATE runs r SET admitted_at = now() FROM free f WHERE r.id = f.id RETURNING r.id
	)
	SELECT coalesce(array_agg(l.id), '{}') INTO p_ids FROM let_through l;
	RETURN p_ids;
END
$$;

-- As in 0016, except that the overall limits neither hold nor count child runs.
CREATE OR REPLACE FUNCTION admit_runs(p_max_active int, p_limit int, p_count_open_to int)
RETURNS TABLE (admitted json, is_waiting boolean, active_runs int, open_runs int)
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $$
DECLARE
	v_slots int := p_limit;
	v_ids uuid[] := '{}';
BEGIN
	admitted := '[]';
	active_runs := 0;
	open_runs := 0;
	is_waiting := EXISTS (SELECT 1 FROM runs WHERE state = 'queued' AND admitted_at IS NULL);
	IF is_waiting THEN
		-- Whoever counts next must see what this call admits: each statement below has a snapshot taken after the lock.
		PERFORM pg_advisory_xact_lock(7162257311364378980);
	END IF;
	IF p_max_active IS NOT NULL THEN
		active_runs := count_active_runs(p_max_active, is_waiting);
		v_slots := least(p_limit, p_max_active - active_runs);
	END IF;
	IF is_waiting AND v_slots > 0 THEN
		-- One step of the recursion for each DAG that has something waiting, however much that is.
		WITH RECURSIVE waiting_dags AS (
			(
				SELECT dag_id FROM runs WHERE state = 'queued' AND admitted_at IS NULL ORDER BY dag_id LIMIT 1
			)
			UNION ALL
			SELECT (
				SELECT r.dag_id FROM runs r
				WHERE r.state = 'queued' AND r.admitted_at IS NULL AND r.dag_id > w.dag_id ORDER BY r.dag_id LIMIT 1
			)
			FROM waiting_dags w WHERE w.dag_id IS NOT NULL
		), oldest AS (
			SELECT c.id FROM waiting_dags w
			JOIN dags d ON d.id = w.dag_id
			CROSS JOIN LATERAL (
				SELECT count(*) AS active FROM (
					SELECT 1 FROM runs r
					WHERE d.max_active_runs IS NOT NULL AND r.dag_id = d.id
						AND (r.state IN ('running', 'cancelling') OR (r.state = 'queued' AND r.admitted_at IS NOT NULL))
					LIMIT d.max_active_runs
				) a
			) n
			CROSS JOIN LATERAL (
				(
					SELECT r.id, r.created_at, r.parent_id, NULL::bigint AS backfill_turn FROM runs r
					WHERE r.dag_id = d.id AND r.state = 'queued' AND r.admitted_at IS NULL AND r.backfill_limit IS NULL
					ORDER BY r.created_at, r.id LIMIT least(v_slots, d.max_active_runs - n.active)
				)
				UNION ALL
				SELECT b.id, b.created_at, NULL, row_number() OVER (ORDER BY b.due_at) FROM (
					-- The limit of the earliest run that waits holds for the DAG.
					SELECT r.backfill_limit FROM runs r
					WHERE r.dag_id = d.id AND r.state = 'queued' AND r.admitted_at IS NULL AND r.backfill_limit IS NOT NULL
					ORDER BY r.context ->> 'due_at' LIMIT 1
				) earliest
				CROSS JOIN LATERAL (
					SELECT r.id, r.created_at, r.context ->> 'due_at' AS due_at FROM runs r
					WHERE r.dag_id = d.id AND r.state = 'queued' AND r.admitted_at IS NULL AND r.backfill_limit IS NOT NULL
					ORDER BY r.context ->> 'due_at'
					LIMIT greatest(0, earliest.backfill_limit - (
						SELECT count(*) FROM runs a
						WHERE a.dag_id = d.id AND a.backfill_limit IS NOT NULL
							AND (a.state IN ('running', 'cancelling') OR (a.state = 'queued' AND a.admitted_at IS NOT NULL))
					))
				) b
				ORDER BY backfill_turn NULLS FIRST, created_at, id
				-- Without a limit of its own the second is null, which least() passes over.
				LIMIT least(v_slots, d.max_active_runs - n.active)
			) c
			-- A child keeps its turn within its DAG, but takes none of the slots. It is admitted below.
			WHERE c.parent_id IS NULL
			ORDER BY c.backfill_turn NULLS FIRST, c.created_at, c.id LIMIT v_slots
		)
		SELECT coalesce(array_agg(o.id), '{}') INTO v_ids FROM oldest o;
		v_ids := mark_admitted(v_ids);
		active_runs := active_runs + cardinality(v_ids);
	END IF;
	IF is_waiting THEN
		v_ids := v_ids || mark_admitted(list_admissible_children(p_limit - cardinality(v_ids)));
		SELECT coalesce(json_agg(json_build_object('id', r.id, 'partition', r.partition) ORDER BY r.created_at, r.id), '[]')
		INTO admitted FROM runs r WHERE r.id = ANY (v_ids);
		is_waiting := EXISTS (SELECT 1 FROM runs WHERE state = 'queued' AND admitted_at IS NULL);
	END IF;
	IF p_count_open_to > 0 THEN
		SELECT count(*) INTO open_runs FROM (
			SELECT 1 FROM runs WHERE state IN ('queued', 'running', 'cancelling') AND parent_id IS NULL LIMIT p_count_open_to
		) o;
	END IF;
	RETURN NEXT;
END
$$;

-- As in 0020, except that a child follows the rules of its parent.
CREATE OR REPLACE FUNCTION hold_model_version() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
AS $$
DECLARE
	v_run runs;
	v_trigger text;
	v_reason text;
BEGIN
	SELECT * INTO v_run FROM runs r WHERE r.id = NEW.run_id;
	IF NOT FOUND OR v_run.moves_aliases THEN
		RETURN NEW;
	END IF;
	v_trigger := coalesce(v_run.parent ->> 'trigger', run_trigger(v_run.backfill_limit, v_run.submitted_by));
	IF v_run.is_draft THEN
		v_reason := 'draft';
	ELSIF v_trigger = 'backfill' OR NOT v_run.moves_aliases THEN
		v_reason := 'backfill';
	-- A scheduled run may be late or run again, and a partial run inherits its due time.
	ELSIF (v_trigger IN ('schedule', 'event') OR v_run.selection ?| ARRAY['from', 'only', 'reuse'] OR v_run.parent ? 'isPartial') AND EXISTS (
		SELECT 1 FROM model_versions v JOIN runs r ON r.id = v.run_id
		WHERE v.name = NEW.name AND r.dag_id = v_run.dag_id
			AND coalesce((r.context ->> 'due_at')::timestamptz, r.created_at) > (v_run.context ->> 'due_at')::timestamptz
			AND v.deployment -> 'held' IS NULL AND v.deployment ->> 'alias' IS NOT DISTINCT FROM NEW.alias
	) THEN
		v_reason := 'older_due_time';
	ELSE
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

-- As in 0020, except that a child's due time is its parent's and says nothing about its own DAG.
CREATE OR REPLACE FUNCTION note_deleted_runs() RETURNS trigger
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
