-- compatible: it adds a notification of a kind that release 0.6.0 knows.
CREATE FUNCTION notify_failed_worker_schedule() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_now timestamptz := date_trunc('milliseconds', now());
	-- The reports may hold escapes that PostgreSQL's JSON refuses. Within their strings, every quote is escaped.
	v_due_ms bigint := substring(NEW.reports FROM '"scheduledAt":(\d+)');
	v_name text := coalesce(NEW.name, NEW.task_id);
	v_id uuid := CASE WHEN NEW.task_id ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' THEN NEW.task_id ELSE md5(NEW.task_id) END;
BEGIN
	IF TG_OP = 'UPDATE' AND OLD.state = NEW.state THEN
		RETURN NULL;
	END IF;
	INSERT INTO notifications (id, run_id, event, target, run, state, attempts, created_at, next_attempt_at)
	SELECT md5(jsonb_build_array(v_name, v_due_ms / 3600000, t.name)::text)::uuid, v_id, 'failure', t.name,
		jsonb_build_object(
			'dag', v_name, 'dagVersion', 0, 'state', 'failed', 'submittedBy', 'schedule:' || v_name, 'isPartial', false,
			'dueAt', to_char(to_timestamp(v_due_ms / 1000.0) AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'),
			'createdAt', v_due_ms, 'finishedAt', round(extract(epoch FROM v_now) * 1000), 'operators', '[]'::jsonb,
			'firing', jsonb_build_object(
				'schedule', v_name, 'code', 'TASK_FAILED', 'message', concat('the task ', v_name, ' failed', ' with ' || NEW.error_type)
			)
		), 'pending', 0, v_now, v_now
	FROM (SELECT DISTINCT jsonb_array_elements_text(n.rules -> 'failure') AS name FROM notification_defaults n WHERE n.id = 1) t
	ON CONFLICT (id) DO NOTHING;
	RETURN NULL;
END
$$;
--> statement-breakpoint
CREATE TRIGGER worker_schedule_failed AFTER INSERT OR UPDATE OF state ON "task_calls" FOR EACH ROW
	WHEN (NEW.state IN ('failed', 'rejected') AND strpos(NEW.reports, '"scheduledAt":') > 0)
	EXECUTE FUNCTION notify_failed_worker_schedule();
