-- The locks that operators take by name.

-- Changes the line of a lock and returns its first claim, which holds the lock. Returns null if nobody may use it now.
-- A claim is open while its attempt waits for the lock or is in flight, and never opens again. A worker may go on for a
-- while after each answer that says "running", so a closed claim stays for p_keep_ms after the last one, unless it is released.
CREATE FUNCTION advance_lock(p_name text, p_added json, p_released text[], p_keep_ms float8) RETURNS json
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_claim lock_claims;
	v_task record;
BEGIN
	-- Otherwise a claim with an earlier place could become visible after a later one has been granted.
	PERFORM pg_advisory_xact_lock(hashtext('celeriac.lock'), hashtext(p_name));
	INSERT INTO lock_claims (attempt_id, name, run_id, ordinal)
	SELECT u."attemptId", p_name, u."runId", u.ordinal FROM json_to_recordset(p_added) AS u("attemptId" text, "runId" uuid, ordinal int)
	ON CONFLICT DO NOTHING;
	DELETE FROM lock_claims WHERE attempt_id = ANY (p_released);
	LOOP
		SELECT * INTO v_claim FROM lock_claims WHERE name = p_name ORDER BY place LIMIT 1;
		EXIT WHEN NOT FOUND;
		SELECT t.state, t.worker INTO v_task FROM operator_tasks t
		WHERE t.run_id = v_claim.run_id AND t.ordinal = v_claim.ordinal AND t.attempt_id = v_claim.attempt_id
			AND (t.state IN ('ready', 'queued', 'running') OR (t.state = 'waiting' AND t.started_at IS NULL));
		IF FOUND THEN
			UPDATE lock_claims SET renewed_at = clock_timestamp() WHERE attempt_id = v_claim.attempt_id AND v_task.state = 'running';
			RETURN json_build_object('attemptId', v_claim.attempt_id, 'state', v_task.state, 'worker', v_task.worker);
		END IF;
		EXIT WHEN v_claim.renewed_at > clock_timestamp() - p_keep_ms * interval '1 millisecond';
		DELETE FROM lock_claims WHERE attempt_id = v_claim.attempt_id;
	END LOOP;
	RETURN NULL;
END
$$;
