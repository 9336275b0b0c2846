-- Concurrency and rate limits of plain tasks.

-- Both functions decide twice. The first pass takes no lock, so that a denied request writes nothing. The second pass
-- holds the row, and reads the clock after it got it. expires_at is rounded up to a minute, so that most updates leave
-- its index alone.
CREATE FUNCTION acquire_task_lease(p_key text, p_holder text, p_max int, p_lease_ms float8)
RETURNS TABLE (is_granted boolean, grant_count float8)
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_row task_limits;
	v_now float8;
	v_live jsonb;
	v_count int;
BEGIN
	SELECT * INTO v_row FROM task_limits WHERE key = p_key;
	FOR pass IN 1..2 LOOP
		v_now := date_part('epoch', clock_timestamp()) * 1000;
		SELECT coalesce(jsonb_object_agg(l.key, l.value), '{}'), count(*) INTO v_live, v_count
		FROM jsonb_each(v_row.leases) l WHERE l.value::float8 > v_now;
		IF v_count >= p_max AND v_live -> p_holder IS NULL THEN
			RETURN QUERY SELECT false, v_row.grants::float8;
			RETURN;
		END IF;
		IF pass = 1 THEN
			INSERT INTO task_limits AS t (key, expires_at) VALUES (p_key, now())
			ON CONFLICT (key) DO UPDATE SET grants = t.grants
			RETURNING t.* INTO v_row;
		END IF;
	END LOOP;
	RETURN QUERY UPDATE task_limits t SET
		leases = v_live || jsonb_build_object(p_holder, v_now + p_lease_ms),
		grants = t.grants + (v_live -> p_holder IS NULL)::int,
		expires_at = greatest(t.expires_at, to_timestamp(ceil((v_now + p_lease_ms) / 60000) * 60))
	WHERE t.key = p_key
	RETURNING true, t.grants::float8;
END
$$;

CREATE FUNCTION take_task_turn(p_key text, p_interval_ms float8, p_within_ms float8)
RETURNS float8
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_next float8;
	v_now float8;
	v_wait float8;
BEGIN
	SELECT next_turn_ms INTO v_next FROM task_limits WHERE key = p_key;
	FOR pass IN 1..2 LOOP
		v_now := date_part('epoch', clock_timestamp()) * 1000;
		v_wait := greatest(v_next - v_now, 0);
		IF v_wait > p_within_ms THEN
			RETURN v_wait;
		END IF;
		IF pass = 1 THEN
			INSERT INTO task_limits AS t (key, expires_at) VALUES (p_key, now())
			ON CONFLICT (key) DO UPDATE SET grants = t.grants
			RETURNING t.next_turn_ms INTO v_next;
		END IF;
	END LOOP;
	v_next := v_now + v_wait + p_interval_ms;
	UPDATE task_limits SET next_turn_ms = v_next, expires_at = to_timestamp(ceil(v_next / 60000) * 60)
	WHERE key = p_key;
	RETURN v_wait;
END
$$;

-- A hold is a late turn that nothing moves, or a lease of the holder 'hold'. It takes the lock of the lines, because an
-- exchange cannot lock a key that has no row yet.
CREATE FUNCTION hold_task_key(p_key text, p_hold_ms float8) RETURNS void
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_until float8 := date_part('epoch', clock_timestamp()) * 1000 + p_hold_ms;
BEGIN
	PERFORM pg_advisory_xact_lock(32758245649836398);
	INSERT INTO task_limits AS t (key, expires_at) VALUES (p_key, to_timestamp(ceil(v_until / 60000) * 60))
	ON CONFLICT (key) DO UPDATE SET expires_at = greatest(t.expires_at, excluded.expires_at);
	IF starts_with(p_key, 'rate:') THEN
		UPDATE task_limits SET next_turn_ms = greatest(next_turn_ms, v_until), turn_interval_ms = NULL, turn_holder = NULL
		WHERE key = p_key;
	ELSE
		UPDATE task_limits SET leases = coalesce(leases, '{}') || jsonb_build_object('hold', greatest((leases -> 'hold')::float8, v_until))
		WHERE key = p_key;
	END IF;
END
$$;
