-- compatible: an older scheduler delivers these notifications like those of a firing that could not start.
-- A scheduled call that fails is notified once, even if it is delivered and fails again. The notification names only the
-- class of the error, because the message may quote an argument.
CREATE FUNCTION notify_failed_call() RETURNS trigger
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_id uuid;
BEGIN
	IF NEW.task_id !~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' OR (TG_OP = 'UPDATE' AND OLD.state = NEW.state) THEN
		RETURN NULL;
	END IF;
	v_id := NEW.task_id::uuid;
	PERFORM notify_due_time(
		f.schedule_id, f.id, f.due_at, f.created_at, 'failure', 'TASK_FAILED',
		concat('the task ', coalesce(NEW.name, s.target ->> 'task'), ' failed', ' with ' || NEW.error_type)
	) FROM schedule_firings f JOIN schedules s ON s.id = f.schedule_id
	WHERE f.id = v_id AND f.kind = 'task' AND NOT EXISTS (SELECT 1 FROM notifications n WHERE n.run_id = v_id AND n.event = 'failure');
	RETURN NULL;
END
$$;
--> statement-breakpoint
CREATE TRIGGER call_failed AFTER INSERT OR UPDATE OF state ON "task_calls" FOR EACH ROW
	WHEN (NEW.state IN ('failed', 'rejected')) EXECUTE FUNCTION notify_failed_call();
