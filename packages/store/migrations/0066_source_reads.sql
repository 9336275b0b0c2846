-- compatible: triggers keep the reads, and only new schedulers make runs that wait for their sources.
CREATE TABLE "source_reads" (
	"id" bigint PRIMARY KEY GENERATED ALWAYS AS IDENTITY (sequence name "source_reads_id_seq" INCREMENT BY 1 MINVALUE 1 MAXVALUE 9223372036854775807 START WITH 1 CACHE 1),
	"run_id" uuid NOT NULL,
	"dag_id" uuid NOT NULL,
	"schedule_name" text NOT NULL,
	"is_own" boolean NOT NULL,
	"context" jsonb NOT NULL,
	"source" text NOT NULL,
	"span" "tstzrange" NOT NULL,
	"read_at" timestamp with time zone NOT NULL,
	"ended_at" timestamp with time zone,
	"writes" text[],
	"has_succeeded" boolean DEFAULT false NOT NULL,
	"outdated_at" timestamp with time zone,
	"changed_by" uuid
);
--> statement-breakpoint
ALTER TABLE "runs" ADD COLUMN "awaited_run_ids" uuid[];--> statement-breakpoint
CREATE INDEX "source_reads_span" ON "source_reads" USING gist ("span");--> statement-breakpoint
CREATE INDEX "source_reads_of_run" ON "source_reads" USING btree ("run_id");--> statement-breakpoint
CREATE INDEX "source_reads_outdated" ON "source_reads" USING btree ("schedule_name",("context" ->> 'due_at')) WHERE "source_reads"."outdated_at" is not null;--> statement-breakpoint
CREATE INDEX "runs_awaiting" ON "runs" USING btree ("schedule_name") WHERE "runs"."state" = 'queued' and "runs"."awaited_run_ids" is not null;
--> statement-breakpoint
CREATE FUNCTION find_awaited_run(p_run_ids uuid[]) RETURNS uuid
LANGUAGE plpgsql STABLE STRICT
AS $$
BEGIN
	RETURN (SELECT a.id FROM unnest(p_run_ids) AS a (id) WHERE waits_for_run(a.id) LIMIT 1);
END
$$;
--> statement-breakpoint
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
						AND NOT waits_for_run(r.previous_run_id) AND find_awaited_run(r.awaited_run_ids) IS NULL
					ORDER BY r.context ->> 'due_at' LIMIT 1
				) earliest
				CROSS JOIN LATERAL (
					SELECT r.id, r.created_at, r.context ->> 'due_at' AS due_at FROM runs r
					WHERE r.dag_id = d.id AND r.state = 'queued' AND r.admitted_at IS NULL AND r.backfill_limit IS NOT NULL
						AND NOT waits_for_run(r.previous_run_id) AND find_awaited_run(r.awaited_run_ids) IS NULL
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
--> statement-breakpoint
CREATE OR REPLACE FUNCTION write_events(p_listeners uuid[], p_source text, p_facts jsonb) RETURNS void
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	INSERT INTO schedule_events (id, schedule_id, source, facts, is_seen, created_at)
	SELECT gen_random_uuid(), l.id, p_source, p_facts, false, date_trunc('milliseconds', clock_timestamp())
	FROM unnest(p_listeners) AS l(id) WHERE NOT EXISTS (
		SELECT 1 FROM runs r WHERE r.id = (p_facts ->> 'runId')::uuid AND (r.inherited ? 'isRepair' OR EXISTS (
			SELECT 1 FROM schedules s JOIN runs w ON w.schedule_name = s.name
			WHERE s.id = l.id AND w.state = 'queued' AND w.awaited_run_ids IS NOT NULL AND w.admitted_at IS NULL
				AND w.awaited_run_ids && ARRAY[r.id, r.original_id] AND is_whole_run(w)
		))
	);
END
$$;
--> statement-breakpoint
CREATE FUNCTION run_span(p_times jsonb) RETURNS tstzrange
LANGUAGE sql STABLE
AS $$
	SELECT tstzrange(
		least((p_times ->> 'interval_start')::timestamptz, (p_times ->> 'due_at')::timestamptz), (p_times ->> 'due_at')::timestamptz,
		CASE WHEN p_times ->> 'interval_start' < p_times ->> 'due_at' THEN '(]' ELSE '[]' END
	)
$$;
--> statement-breakpoint
CREATE FUNCTION list_run_sources(p_run runs) RETURNS TABLE (schedule_name text, is_own boolean, source text, span tstzrange)
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
DECLARE
	v_dag text := (SELECT d.name FROM dags d WHERE d.id = p_run.dag_id);
	v_schedule schedules;
	v_entry jsonb;
	v_times jsonb;
BEGIN
	SELECT * INTO v_schedule FROM schedules s
	WHERE lower(s.target ->> 'dag') IN (p_run.dag_id::text, lower(v_dag))
		AND (s.target ->> 'dag' = v_dag OR lower(s.target ->> 'dag') = p_run.dag_id::text)
		AND jsonb_typeof(s.spec -> 'after') = 'array' AND firing_schedule_name(p_run) IN (s.name, '')
	ORDER BY s.owner_dag_id IS NULL, s.name LIMIT 1;
	schedule_name := v_schedule.name;
	is_own := firing_schedule_name(p_run) = v_schedule.name;
	-- The values of a draft may be a mere trial, which a repair must not run for real. The schedule covers the time of
	-- an extra run again.
	IF NOT FOUND OR (p_run.is_draft AND NOT is_own)
		OR (p_run.schedule_name = '' AND v_schedule.spec ?| ARRAY['cron', 'every', 'solar']) THEN
		RETURN;
	END IF;
	FOR v_entry IN SELECT jsonb_array_elements(v_schedule.spec -> 'after') LOOP
		source := coalesce('dataset:' || (v_entry ->> 'dataset'), 'dag:' || coalesce(
			(SELECT d.id FROM dags d WHERE d.name = v_entry ->> 'dag'),
			(SELECT f.dag_id FROM former_dag_names f WHERE f.name = v_entry ->> 'dag')
		));
		-- Sources that pair by date are shifted against each other, so the time comes from the event, or from an earlier run.
		SELECT coalesce(c -> 'times', c -> 'writerTimes') INTO v_times FROM schedule_firings f, jsonb_array_elements(f.causes) c
		WHERE f.id = coalesce(p_run.original_id, p_run.id) AND c ->> 'source' = coalesce('dag:' || (v_entry ->> 'dag'), source);
		span := CASE WHEN v_times IS NOT NULL THEN run_span(v_times) ELSE coalesce((
			SELECT r.span FROM source_reads r
			WHERE r.span && run_span(p_run.context) AND r.source = list_run_sources.source AND r.schedule_name = v_schedule.name
				AND run_span(r.context) = run_span(p_run.context)
			ORDER BY r.id DESC LIMIT 1
		), CASE
			WHEN p_run.context ->> 'interval_start' < p_run.context ->> 'due_at'
				AND (v_entry ? 'dag' OR NOT v_schedule.spec @? '$.after[*].dag')
			THEN run_span(p_run.context)
		END) END;
		IF source IS NOT NULL AND span IS NOT NULL THEN
			RETURN NEXT;
		END IF;
	END LOOP;
END
$$;
--> statement-breakpoint
CREATE FUNCTION record_reads() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_source record;
	v_origins uuid[];
BEGIN
	FOR v_source IN SELECT * FROM list_run_sources(NEW) LOOP
		-- An operator that has ended in this very transaction, such as a condition, is not kept.
		v_origins := coalesce(v_origins, ARRAY(
			SELECT CASE WHEN t.result #>> '{reuse,kind}' = 'taken' THEN (t.result #>> '{reuse,run}')::uuid ELSE NEW.id END
			FROM operator_tasks t WHERE t.run_id = NEW.id AND t.state = 'succeeded' AND t.xmin <> pg_current_xact_id()::xid
			UNION
			SELECT c.parent_id FROM runs c WHERE c.parent_id = NEW.id AND c.state <> 'succeeded'
		));
		INSERT INTO source_reads (run_id, dag_id, schedule_name, is_own, context, source, span, read_at, outdated_at, changed_by)
		SELECT NEW.id, NEW.dag_id, v_source.schedule_name, v_source.is_own, NEW.context, v_source.source, v_source.span,
			coalesce(min(r.read_at), clock_timestamp()), min(CASE WHEN r.id IS NULL THEN now() ELSE r.outdated_at END),
			(array_agg(r.changed_by))[1]
		FROM unnest(v_origins) AS o (id) LEFT JOIN LATERAL (
			SELECT * FROM source_reads e WHERE e.run_id = o.id AND e.source = v_source.source ORDER BY e.id DESC LIMIT 1
		) r ON true;
	END LOOP;
	RETURN NULL;
END
$$;
--> statement-breakpoint
CREATE CONSTRAINT TRIGGER run_reads_sources AFTER UPDATE OF state ON "runs" INITIALLY DEFERRED FOR EACH ROW
	WHEN (NEW.state = 'running' AND OLD.state <> 'running' AND NEW.context IS NOT NULL AND NEW.parent_id IS NULL AND NOT NEW.is_dry_run)
	EXECUTE FUNCTION record_reads();
--> statement-breakpoint
CREATE FUNCTION outdate_reads() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_at timestamptz := date_trunc('milliseconds', CASE
		WHEN NEW.context IS NULL AND (NEW.original_id IS NOT NULL OR NEW.selection ? 'reuse') THEN run_due_at(NEW.id) ELSE NEW.created_at
	END);
	v_span tstzrange := CASE WHEN NEW.context IS NULL THEN tstzrange(v_at, v_at, '[]') ELSE run_span(NEW.context) END;
	v_pins jsonb;
	v_writes text[] := '{}';
	v_own source_reads;
BEGIN
	IF NOT EXISTS (SELECT 1 FROM source_reads r WHERE r.span && v_span)
		AND NOT EXISTS (SELECT 1 FROM source_reads r WHERE r.run_id = NEW.id) THEN
		RETURN NULL;
	END IF;
	IF NEW.state <> 'succeeded' OR NOT skipped_all_work(NEW) THEN
		SELECT jsonb_object_agg('written:' || w.id, w.pin), ('dag:' || NEW.dag_id) || array_agg('dataset:' || w.id)
		INTO v_pins, v_writes FROM list_written_datasets(NEW.id) w;
	END IF;
	-- A read keeps its latest change, which ends an acknowledgement, and whose data sets the repair reads.
	-- The regular runs of a source's several schedules overlap, and each starts a follower on events by itself. A run ends
	-- for the first time with version 3.
	UPDATE source_reads r SET outdated_at = now(), changed_by = NEW.id
	WHERE r.span && v_span AND r.source = ANY (v_writes)
		AND r.run_id NOT IN (SELECT a.id FROM unnest(list_ancestry(NEW)) a)
		AND (r.span <@ v_span OR r.span @> v_span OR NEW.version > 3 OR run_trigger(NEW.backfill_limit, NEW.submitted_by) <> 'schedule'
			OR (SELECT s.spec ?| ARRAY['cron', 'every', 'solar'] FROM schedules s WHERE s.name = r.schedule_name));
	-- The pins keep the files of held writes until then.
	IF FOUND AND v_pins IS NOT NULL THEN
		UPDATE runs r SET datasets = r.datasets || v_pins WHERE r.id = NEW.id;
	END IF;
	WITH ended AS (
		UPDATE source_reads r SET ended_at = clock_timestamp(), writes = v_writes, has_succeeded = NEW.state = 'succeeded'
		WHERE r.run_id = NEW.id AND r.ended_at IS NULL RETURNING r.*
	)
	SELECT * INTO v_own FROM ended e ORDER BY e.read_at LIMIT 1;
	-- A run that was still open when this one read may have written after it, so it stays outdated.
	IF FOUND AND NEW.state = 'succeeded' AND is_whole_run(NEW) THEN
		DELETE FROM source_reads r
		WHERE r.outdated_at IS NOT NULL AND r.schedule_name = v_own.schedule_name AND r.dag_id = NEW.dag_id
			AND r.context ->> 'due_at' BETWEEN NEW.context ->> 'interval_start' AND NEW.context ->> 'due_at'
			AND run_span(r.context) <@ v_span AND r.ended_at <= v_own.read_at AND (v_writes <> '{}' OR r.writes = '{}')
			AND ((r.is_own AND v_own.is_own) OR NOT EXISTS (
				SELECT 1 FROM jsonb_each(r.context -> 'parameters') p WHERE p.value <> NEW.context -> 'parameters' -> p.key
			));
	END IF;
	RETURN NULL;
END
$$;
--> statement-breakpoint
CREATE CONSTRAINT TRIGGER run_wrote AFTER UPDATE OF state ON "runs" INITIALLY DEFERRED FOR EACH ROW
	WHEN (NEW.finished_at IS NOT NULL AND NEW.finished_at IS DISTINCT FROM OLD.finished_at AND NEW.started_at IS NOT NULL AND NOT NEW.is_dry_run)
	EXECUTE FUNCTION outdate_reads();
--> statement-breakpoint
CREATE FUNCTION list_written_datasets(p_run_id uuid) RETURNS TABLE (id text, pin jsonb)
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
BEGIN
	RETURN QUERY SELECT DISTINCT ON (1) w.facts ->> 'id', jsonb_build_object(
		'uri', w.facts -> 'uri', 'format', 'parquet', 'name', coalesce(w.facts ->> 'name', 'dataset-' || (w.facts ->> 'id')), 'rename', '{}'::jsonb
	)
	FROM operator_tasks t CROSS JOIN LATERAL (
		SELECT t.result -> 'written_dataset' WHERE t.result ? 'written_dataset'
		UNION ALL
		SELECT e.value FROM jsonb_each(t.result #> '{datasets,written}') e
	) w (facts)
	WHERE t.run_id = p_run_id AND t.state = 'succeeded' ORDER BY 1, t.finished_at DESC, t.ordinal DESC;
END
$$;
--> statement-breakpoint
CREATE FUNCTION list_outdated_reads() RETURNS TABLE (id bigint, outdated_at timestamptz, changed_by uuid)
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
SET jit = off
AS $$
BEGIN
	RETURN QUERY WITH RECURSIVE outdated AS (
		SELECT r.id, r.outdated_at, r.changed_by FROM source_reads r WHERE r.outdated_at IS NOT NULL AND has_result(r)
		UNION
		SELECT n.id, o.outdated_at, o.changed_by FROM outdated o CROSS JOIN LATERAL (
			SELECT n.id FROM source_reads r JOIN source_reads n ON n.span && run_span(r.context) AND n.source = ANY (r.writes)
			WHERE r.id = o.id AND has_result(n) OFFSET 0
		) n
	)
	SELECT o.id, o.outdated_at, o.changed_by FROM outdated o WHERE NOT (
		SELECT EXISTS (
			SELECT 1 FROM runs n
			WHERE n.dag_id = r.dag_id AND n.context IS NOT NULL AND n.context ->> 'due_at' = r.context ->> 'due_at'
				AND n.finished_at IS NULL AND NOT n.is_dry_run
		) OR EXISTS (
			SELECT 1 FROM schedule_firings f WHERE f.schedule_id = s.id AND f.state = 'waiting'
				AND jsonb_path_query_first(f.causes, '$[*].times.due_at') = r.context -> 'due_at'
		) OR EXISTS (
			SELECT 1 FROM schedule_events e WHERE e.schedule_id = s.id AND NOT e.is_seen AND e.source <> 'coverage'
				AND coalesce(e.facts -> 'times', e.facts -> 'writerTimes') -> 'due_at' = r.context -> 'due_at'
		)
		FROM source_reads r JOIN schedules s ON s.name = r.schedule_name WHERE r.id = o.id
	);
END
$$;
--> statement-breakpoint
CREATE FUNCTION has_result(p_read source_reads) RETURNS boolean
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
BEGIN
	RETURN EXISTS (
			SELECT 1 FROM dags d, schedules s
			WHERE d.id = p_read.dag_id AND d.archive IS NULL AND s.name = p_read.schedule_name
				AND (s.target ->> 'dag' = d.name OR lower(s.target ->> 'dag') = d.id::text) AND jsonb_typeof(s.spec -> 'after') = 'array'
		)
		AND (p_read.has_succeeded OR EXISTS (
			SELECT 1 FROM source_reads r WHERE r.span && p_read.span AND r.dag_id = p_read.dag_id AND r.has_succeeded
				AND r.context -> 'due_at' = p_read.context -> 'due_at'
		));
END
$$;
--> statement-breakpoint
CREATE FUNCTION rename_reads() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	UPDATE source_reads SET schedule_name = NEW.name WHERE schedule_name = OLD.name;
	RETURN NULL;
END
$$;
--> statement-breakpoint
CREATE TRIGGER schedule_renamed AFTER UPDATE OF name ON "schedules" FOR EACH ROW
	WHEN (NEW.name <> OLD.name) EXECUTE FUNCTION rename_reads();
--> statement-breakpoint
CREATE FUNCTION notify_outdated_reads() RETURNS void
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_now timestamptz := date_trunc('milliseconds', now());
BEGIN
	INSERT INTO notifications (id, run_id, event, target, run, state, attempts, created_at, next_attempt_at)
	SELECT md5(c.key || t.name)::uuid, c.run_id, 'doubt', t.name, jsonb_build_object(
		'dag', d.o_dag, 'dagVersion', d.o_version, 'state', 'succeeded', 'submittedBy', 'schedule:' || s.name,
		'dueAt', c.due_at, 'isPartial', false, 'operators', '[]'::jsonb, 'outdatedSchedule', s.name,
		'createdAt', round(extract(epoch FROM c.read_at) * 1000), 'finishedAt', round(extract(epoch FROM c.ended_at) * 1000)
	), 'pending', 0, v_now, v_now
	FROM (
		SELECT DISTINCT ON (r.schedule_name) concat_ws('/', 'outdated', r.schedule_name, coalesce(
			(SELECT w.backfill_id::text FROM runs w WHERE w.id = o.changed_by), extract(epoch FROM o.outdated_at)::text
		), '') AS key, r.schedule_name, r.run_id, r.context ->> 'due_at' AS due_at, r.read_at, r.ended_at
		FROM list_outdated_reads() o JOIN source_reads r ON r.id = o.id
		ORDER BY r.schedule_name, o.outdated_at DESC, r.context ->> 'due_at', r.id DESC
	) c
	JOIN schedules s ON s.name = c.schedule_name, find_schedule_rules(s) d, LATERAL (
		SELECT DISTINCT jsonb_array_elements_text(
			coalesce(d.o_rules -> 'doubt', '[]') || coalesce((SELECT n.rules -> 'doubt' FROM notification_defaults n WHERE n.id = 1), '[]')
		) AS name
	) t
	ON CONFLICT (id) DO NOTHING;
END
$$;
--> statement-breakpoint
CREATE FUNCTION pin_awaited_datasets() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_found record;
BEGIN
	FOR v_found IN
		SELECT w.id, CASE
			WHEN s.context ->> 'due_date' = NEW.context ->> 'due_date' THEN w.pin
			ELSE w.pin || (SELECT jsonb_build_object('uri', d.uri) FROM datasets d WHERE d.id = w.id::bigint AND d.format = 'parquet')
		END AS pin
		FROM runs a CROSS JOIN LATERAL (
			SELECT * FROM runs r
			WHERE r.dag_id = a.dag_id AND r.context IS NOT NULL AND r.context ->> 'due_at' = a.context ->> 'due_at'
				AND r.state = 'succeeded' AND NOT r.is_dry_run AND (r.id = a.id OR (a.state <> 'succeeded' AND is_whole_run(r)))
			OFFSET 0
		) s, list_written_datasets(s.id) w
		WHERE a.id = ANY (NEW.awaited_run_ids) AND (NEW.datasets ? w.id OR NEW.datasets::text LIKE '%"dag:%')
		ORDER BY s.context ->> 'due_at', s.finished_at
	LOOP
		CONTINUE WHEN v_found.pin IS NULL;
		NEW.datasets := NEW.datasets || jsonb_build_object(v_found.id, v_found.pin, 'cause:' || v_found.id, v_found.pin);
	END LOOP;
	RETURN NEW;
END
$$;
--> statement-breakpoint
CREATE TRIGGER runs_pin_sources BEFORE UPDATE OF admitted_at ON "runs" FOR EACH ROW
	WHEN (OLD.admitted_at IS NULL AND NEW.admitted_at IS NOT NULL AND NEW.version = 1 AND NEW.awaited_run_ids IS NOT NULL AND NEW.datasets <> '{}')
	EXECUTE FUNCTION pin_awaited_datasets();
--> statement-breakpoint
-- The runs that are stored get their reads. The events that a schedule has kept say which of them are outdated.
INSERT INTO source_reads (run_id, dag_id, schedule_name, is_own, context, source, span, read_at, ended_at, writes, has_succeeded)
SELECT r.id, r.dag_id, s.schedule_name, s.is_own, r.context, s.source, s.span, r.started_at, r.finished_at,
	CASE WHEN r.finished_at IS NOT NULL THEN ARRAY['dag:' || r.dag_id] END, r.state = 'succeeded'
FROM runs r, list_run_sources(r) s
WHERE r.started_at IS NOT NULL AND r.context IS NOT NULL AND r.parent_id IS NULL AND NOT r.is_dry_run AND r.dag_id IN (
	SELECT d.id FROM dags d JOIN schedules f ON lower(f.target ->> 'dag') IN (d.id::text, lower(d.name))
	WHERE jsonb_typeof(f.spec -> 'after') = 'array'
)
ORDER BY r.started_at;
--> statement-breakpoint
UPDATE source_reads r SET outdated_at = e.created_at FROM schedule_events e JOIN schedules s ON s.id = e.schedule_id
WHERE e.source = 'coverage' AND e.facts ? 'times' AND r.span && run_span(e.facts -> 'times') AND r.schedule_name = s.name
	AND r.read_at < e.created_at AND NOT EXISTS (
		SELECT 1 FROM source_reads n JOIN runs w ON w.id = n.run_id
		WHERE n.span @> r.span AND n.schedule_name = s.name AND n.has_succeeded AND n.read_at >= e.created_at AND is_whole_run(w)
	);
