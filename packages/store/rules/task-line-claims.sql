-- Choosing the limited calls that may start. exchange_task_calls in task-lines.sql holds the lock for these functions.

CREATE FUNCTION claim_task_calls(p jsonb, p_fresh text[], p_now float8, p_timing jsonb) RETURNS jsonb[]
LANGUAGE plpgsql
AS $$
DECLARE
	v_queue text := p ->> 'queue';
	v_rules jsonb := p -> 'rules';
	v_lease_ms float8 := (p -> 'leaseMs')::float8;
	v_steps int := (p_timing -> 'steps')::int;
	v_bytes_left bigint := (p_timing -> 'bytes')::bigint;
	v_claims jsonb[] := '{}';
	v_claim jsonb;
	v_heads text[];
	v_holder text;
	v_stop text;
	v_until float8;
	v_start float8;
	l record;
	k record;
BEGIN
	WHILE cardinality(v_claims) < (p -> 'slots')::int AND v_steps > 0 AND v_bytes_left > 0 LOOP
		FOR k IN SELECT key FROM task_line_gates WHERE queue = v_queue AND due_ms <= p_now ORDER BY due_ms LIMIT v_steps LOOP
			UPDATE task_lines SET gate = '' WHERE queue = v_queue AND line = (
				SELECT line FROM task_lines WHERE queue = v_queue AND gate = k.key ORDER BY priority, turn LIMIT 1);
			IF FOUND THEN
				UPDATE task_line_gates SET due_ms = NULL WHERE key = k.key AND queue = v_queue;
			ELSE
				DELETE FROM task_line_gates WHERE key = k.key AND queue = v_queue;
			END IF;
			v_steps := v_steps - 1;
		END LOOP;
		v_steps := v_steps - 1;
		SELECT line INTO l FROM task_lines WHERE queue = v_queue AND gate = '' ORDER BY priority, turn LIMIT 1;
		EXIT WHEN NOT FOUND;
		v_heads := ARRAY(
			SELECT id FROM task_line_calls WHERE queue = v_queue AND line = l.line AND state = 'line' ORDER BY priority, age LIMIT 2);
		v_stop := NULL;
		FOR k IN SELECT * FROM task_line_keys(l.line) WHERE cardinality(v_heads) > 0 AND read_task_rule(v_rules, rule) IS NOT NULL LOOP
			v_until := find_task_stop(v_queue, k.limit_key, read_task_rule(v_rules, k.rule), p_now, p_timing);
			v_stop := CASE WHEN v_until > p_now THEN k.limit_key END;
			EXIT WHEN v_stop IS NOT NULL;
		END LOOP;
		IF v_stop IS NOT NULL THEN
			UPDATE task_lines SET gate = v_stop WHERE queue = v_queue AND line = l.line;
			INSERT INTO task_line_gates AS g (key, queue, due_ms, since_ms) VALUES (v_stop, v_queue, v_until, p_now)
			ON CONFLICT (key, queue) DO UPDATE SET due_ms = v_until, since_ms = coalesce(g.since_ms, p_now);
		ELSIF cardinality(v_heads) > 1 THEN
			UPDATE task_lines SET turn = nextval('task_line_ticks'), priority = (SELECT priority FROM task_line_calls WHERE id = v_heads[2])
			WHERE queue = v_queue AND line = l.line;
		ELSE
			DELETE FROM task_lines WHERE queue = v_queue AND line = l.line;
		END IF;
		IF v_stop IS NULL AND cardinality(v_heads) > 0 THEN
			v_holder := (p ->> 'token') || '.' || cardinality(v_claims);
			v_start := take_task_limits(p, l.line, v_holder, p_now);
			v_claim := claim_task_call(v_heads[1], v_holder, 'runs', p_now + v_lease_ms, v_start - p_now);
			IF v_heads[1] = ANY (p_fresh) THEN
				DELETE FROM task_line_calls WHERE id = v_heads[1];
				UPDATE task_line_queues SET calls = calls - 1 WHERE queue = v_queue;
				v_claim := v_claim || '{"message": null}';
			END IF;
			v_claims := v_claims || v_claim;
			v_bytes_left := v_bytes_left - coalesce(octet_length(v_claim ->> 'message'), 0);
		END IF;
		PERFORM wake_task_gate(v_queue, limit_key, p_now) FROM task_line_keys(l.line) WHERE limit_key IS DISTINCT FROM v_stop;
	END LOOP;
	FOR k IN
		SELECT id FROM task_line_calls WHERE queue = v_queue AND state = 'review' AND at_ms <= p_now
		ORDER BY at_ms, age LIMIT (p -> 'reviews')::int
	LOOP
		EXIT WHEN v_bytes_left <= 0;
		v_claim := claim_task_call(k.id, (p ->> 'token') || '.' || cardinality(v_claims), 'reviewed', p_now + v_lease_ms, 0);
		v_claims := v_claims || v_claim;
		v_bytes_left := v_bytes_left - octet_length(v_claim ->> 'message');
	END LOOP;
	RETURN v_claims;
END
$$;

-- Takes the leases and turns of a line that nothing stops, and returns when its call may start.
CREATE FUNCTION take_task_limits(p jsonb, p_line text, p_holder text, p_now float8) RETURNS float8
LANGUAGE plpgsql
AS $$
DECLARE
	v_rules jsonb := p -> 'rules';
	v_start float8;
	v_limit float8;
	k record;
BEGIN
	SELECT coalesce(max(next_task_turn(limit_key, read_task_rule(v_rules, rule), p_now)), p_now) INTO v_start
	FROM task_line_keys(p_line) WHERE starts_with(limit_key, 'rate:') AND read_task_rule(v_rules, rule) IS NOT NULL;
	FOR k IN SELECT * FROM task_line_keys(p_line) LOOP
		UPDATE task_line_gates SET since_ms = NULL WHERE key = k.limit_key AND queue = p ->> 'queue' AND since_ms IS NOT NULL;
		v_limit := read_task_rule(v_rules, k.rule);
		CONTINUE WHEN v_limit IS NULL;
		IF starts_with(k.limit_key, 'rate:') THEN
			INSERT INTO task_limits (key, next_turn_ms, turn_interval_ms, turn_holder, expires_at)
			VALUES (k.limit_key, v_start + v_limit, v_limit, p_holder, to_timestamp(ceil((v_start + v_limit) / 60000) * 60))
			ON CONFLICT (key) DO UPDATE SET
				next_turn_ms = excluded.next_turn_ms, turn_interval_ms = v_limit, turn_holder = p_holder,
				expires_at = excluded.expires_at;
		-- A key without a row could not be locked, so another holder may have come first.
		ELSIF NOT (SELECT is_granted FROM acquire_task_lease(k.limit_key, p_holder, v_limit::int, (p -> 'leaseMs')::float8)) THEN
			RAISE EXCEPTION 'a lease was taken meanwhile' USING ERRCODE = 'serialization_failure';
		END IF;
	END LOOP;
	RETURN v_start;
END
$$;

-- Starts the entries of a queue without stored calls, up to the first that must wait. They get no rows, because every
-- exchange reads past deleted rows for as long as an old snapshot is open.
CREATE FUNCTION start_task_entries(p jsonb, p_now float8, p_timing jsonb) RETURNS jsonb[]
LANGUAGE plpgsql
AS $$
DECLARE
	v_claims jsonb[] := '{}';
	v_holder text;
	e jsonb;
BEGIN
	FOR e IN SELECT jsonb_array_elements(p -> 'entries') LOOP
		EXIT WHEN e ->> 'line' = '' OR e ->> 'group' <> '' OR EXISTS (SELECT FROM task_line_calls WHERE id = e ->> 'id');
		EXIT WHEN EXISTS (
			SELECT FROM task_line_keys(e ->> 'line')
			WHERE coalesce(find_task_stop(p ->> 'queue', limit_key, read_task_rule(p -> 'rules', rule), p_now, p_timing), 0) > p_now);
		v_holder := (p ->> 'token') || '.e' || cardinality(v_claims);
		v_claims := v_claims || jsonb_build_object(
			'id', e -> 'id', 'holder', v_holder, 'line', e -> 'line', 'group', '', 'note', e -> 'note', 'generation', e -> 'generation',
			'returns', 0, 'message', NULL, 'startInMs', take_task_limits(p, e ->> 'line', v_holder, p_now) - p_now);
	END LOOP;
	RETURN v_claims;
END
$$;

CREATE FUNCTION claim_task_call(p_id text, p_holder text, p_state text, p_until float8, p_start_in_ms float8) RETURNS jsonb
LANGUAGE plpgsql
AS $$
DECLARE
	v_claim jsonb;
BEGIN
	UPDATE task_line_calls SET state = p_state, holder = p_holder, at_ms = p_until, is_pinned = is_pinned OR p_state = 'runs'
	WHERE id = p_id
	RETURNING jsonb_build_object(
		'id', id, 'holder', holder, 'line', CASE WHEN p_state = 'runs' THEN line ELSE '' END, 'group', group_key, 'note', note,
		'generation', generation, 'returns', returns, 'message', message, 'startInMs', p_start_in_ms)
	INTO v_claim;
	RETURN v_claim;
END
$$;

-- Until when the key stops a line of this queue. A time that has passed means that it has room.
CREATE FUNCTION find_task_stop(p_queue text, p_key text, p_limit float8, p_now float8, p_timing jsonb) RETURNS float8
LANGUAGE plpgsql
AS $$
DECLARE
	v_until float8 := 0;
	v_leases jsonb;
	g record;
BEGIN
	IF starts_with(p_key, 'rate:') THEN
		v_until := next_task_turn(p_key, p_limit, p_now) - (p_timing -> 'nearTurnMs')::float8;
	ELSE
		SELECT leases INTO v_leases FROM task_limits WHERE key = p_key FOR UPDATE;
		IF (v_leases -> 'hold')::float8 > p_now THEN
			v_until := (v_leases -> 'hold')::float8;
		ELSIF (SELECT count(*) FROM jsonb_each(v_leases) l WHERE l.value::float8 > p_now) >= p_limit THEN
			v_until := p_now + (p_timing -> 'recheckMs')::float8;
		END IF;
	END IF;
	IF v_until > p_now THEN
		RETURN v_until;
	END IF;
	FOR g IN
		SELECT queue, due_ms FROM task_line_gates
		WHERE key = p_key AND since_ms <= p_now - (p_timing -> 'sliceMs')::float8 ORDER BY since_ms
	LOOP
		EXIT WHEN g.queue = p_queue;
		CONTINUE WHEN g.due_ms IS NULL;
		PERFORM wake_task_gate(g.queue, p_key, p_now);
		v_until := least(g.due_ms, p_now) + (p_timing -> 'yieldMs')::float8;
		EXIT WHEN v_until > p_now;
	END LOOP;
	RETURN v_until;
END
$$;

CREATE FUNCTION next_task_turn(p_key text, p_interval_ms float8, p_now float8) RETURNS float8
LANGUAGE plpgsql
AS $$
BEGIN
	RETURN greatest(p_now, (
		SELECT next_turn_ms + coalesce(p_interval_ms - turn_interval_ms, 0) FROM task_limits WHERE key = p_key FOR UPDATE));
END
$$;

-- A rule such as #5 is its own value.
CREATE FUNCTION read_task_rule(p_rules jsonb, p_rule text) RETURNS float8
LANGUAGE sql IMMUTABLE
AS $$ SELECT CASE WHEN starts_with(p_rule, '#') THEN substr(p_rule, 2)::float8 ELSE (p_rules -> p_rule)::float8 END $$;
