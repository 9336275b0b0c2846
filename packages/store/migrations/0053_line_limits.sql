-- compatible: a line can carry the values of its limits, and a key can be held. Earlier lines work as before.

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

CREATE OR REPLACE FUNCTION exchange_task_calls(p jsonb, p_timing jsonb) RETURNS jsonb
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $$
DECLARE
	v_queue text := p ->> 'queue';
	v_rules text := (p -> 'rules')::text;
	v_now float8 := date_part('epoch', clock_timestamp()) * 1000;
	v_claims jsonb[] := '{}';
	v_fresh text[];
	v_ready_ms float8;
	v_review_ms float8;
BEGIN
	-- A poll that finds nothing to do takes no lock and writes nothing.
	IF (p -> 'slots')::int + jsonb_array_length(p -> 'releases') + jsonb_array_length(p -> 'ends') + jsonb_array_length(p -> 'entries') > 0
		OR next_task_review(v_queue) <= v_now
		OR EXISTS (SELECT FROM task_line_queues WHERE queue = v_queue AND calls > 0 AND rules <> v_rules)
	THEN
		PERFORM pg_advisory_xact_lock(32758245649836398);
		v_now := date_part('epoch', clock_timestamp()) * 1000;
		-- With a slot for each entry, one priority and no shared line, claim_task_calls would start them in this order.
		IF jsonb_array_length(p -> 'entries') BETWEEN 1 AND (p -> 'slots')::int
			AND NOT EXISTS (SELECT FROM task_line_queues WHERE queue = v_queue AND calls > 0)
			AND (
				SELECT count(DISTINCT e ->> 'priority') = 1 AND least(count(DISTINCT e ->> 'line'), count(DISTINCT e ->> 'id')) = count(*)
				FROM jsonb_array_elements(p -> 'entries') e)
		THEN
			PERFORM change_task_calls(p || '{"entries": []}', v_now, 0);
			v_claims := start_task_entries(p, v_now, p_timing);
			p := p || jsonb_build_object(
				'releases', '[]'::jsonb, 'ends', '[]'::jsonb, 'slots', (p -> 'slots')::int - cardinality(v_claims), 'entries',
				ARRAY(SELECT jsonb_array_elements(p -> 'entries') OFFSET cardinality(v_claims)));
		END IF;
		IF cardinality(v_claims) = 0 OR p -> 'entries' <> '[]' THEN
			v_fresh := change_task_calls(p, v_now, (p_timing -> 'steps')::int);
		END IF;
		UPDATE task_line_queues SET rules = v_rules, rules_changed_ms = v_now
		WHERE queue = v_queue AND rules <> v_rules AND rules_changed_ms <= v_now - (p_timing -> 'rulesMs')::float8;
		IF FOUND THEN
			UPDATE task_line_gates SET due_ms = v_now WHERE queue = v_queue AND due_ms > v_now;
		ELSE
			UPDATE task_line_queues SET rules = '' WHERE queue = v_queue AND rules NOT IN (v_rules, '');
		END IF;
		v_claims := v_claims || claim_task_calls(p, v_fresh, v_now, p_timing);
	END IF;
	v_review_ms := next_task_review(v_queue);
	v_ready_ms := CASE
		WHEN EXISTS (SELECT FROM task_lines WHERE queue = v_queue AND gate = '') THEN v_now
		ELSE (SELECT min(due_ms) FROM task_line_gates WHERE queue = v_queue) END;
	RETURN jsonb_build_object(
		'now', v_now, 'claims', v_claims, 'waiting', count_task_calls(v_queue),
		'readyInMs', CASE WHEN v_ready_ms < v_now THEN 0 ELSE v_ready_ms - v_now END,
		'reviewInMs', CASE WHEN v_review_ms < v_now THEN 0 ELSE v_review_ms - v_now END);
END
$$;

CREATE OR REPLACE FUNCTION change_task_calls(p jsonb, p_now float8, p_steps int) RETURNS text[]
LANGUAGE plpgsql
AS $$
DECLARE
	v_queue text := p ->> 'queue';
	v_fresh text[] := '{}';
	v_growth int := 0;
	v_lease_end float8;
	v_left record;
	e jsonb;
	c record;
BEGIN
	FOR e IN SELECT jsonb_array_elements(p -> 'releases') LOOP
		UPDATE task_limits SET
			leases = leases - (e ->> 'holder'),
			next_turn_ms = CASE WHEN turn_holder = e ->> 'holder' THEN next_turn_ms - turn_interval_ms ELSE next_turn_ms END,
			turn_holder = nullif(turn_holder, e ->> 'holder')
		WHERE key = e ->> 'key';
		PERFORM wake_task_gate(queue, key, p_now) FROM task_line_gates WHERE key = e ->> 'key';
	END LOOP;
	FOR e IN SELECT jsonb_array_elements(p -> 'ends') LOOP
		IF e ->> 'outcome' IN ('ended', 'answered') THEN
			DELETE FROM task_line_calls WHERE id = e ->> 'id' AND holder = e ->> 'holder' RETURNING group_key, is_leader INTO c;
			CONTINUE WHEN NOT FOUND;
			v_growth := v_growth - 1;
			IF c.is_leader THEN
				PERFORM continue_task_group(c.group_key, e ->> 'outcome' = 'answered', p_now, p_steps);
			END IF;
		ELSE
			UPDATE task_line_calls SET returns = returns + (e ->> 'outcome' = 'interrupted')::int
			WHERE id = e ->> 'id' AND holder = e ->> 'holder' RETURNING state, line INTO v_left;
			CONTINUE WHEN NOT FOUND;
			IF v_left.state = 'runs' AND strpos(v_left.line, '#') > 0 AND e #>> '{place,line}' NOT IN ('', v_left.line) THEN
				-- The limit is lineTiming.revalued.
				UPDATE task_line_calls SET state = 'review', at_ms = p_now WHERE id = ANY (ARRAY(
					SELECT id FROM task_line_calls WHERE queue = v_queue AND line = v_left.line AND state = 'line'
					ORDER BY priority, age LIMIT 100));
			END IF;
			IF e ? 'place' THEN
				PERFORM move_task_call(e ->> 'id', e -> 'place', p_now);
			END IF;
			PERFORM place_task_call(e ->> 'id');
		END IF;
	END LOOP;
	FOR c IN
		SELECT id, holder FROM task_line_calls WHERE queue = v_queue AND holder IS NOT NULL AND at_ms <= p_now LIMIT p_steps
	LOOP
		SELECT (leases -> c.holder)::float8 INTO v_lease_end FROM task_limits WHERE key = 'claim:' || c.holder;
		IF v_lease_end > p_now THEN
			UPDATE task_line_calls SET at_ms = v_lease_end WHERE id = c.id;
		ELSE
			UPDATE task_line_calls SET returns = returns + (state = 'runs')::int WHERE id = c.id;
			PERFORM place_task_call(c.id);
		END IF;
	END LOOP;
	FOR e IN SELECT jsonb_array_elements(p -> 'entries') LOOP
		SELECT queue, generation INTO c FROM task_line_calls WHERE id = e ->> 'id';
		IF NOT FOUND THEN
			INSERT INTO task_line_calls (id, queue, generation, priority, age, line, due_ms, group_key, rank, state, note, message)
			VALUES (
				e ->> 'id', v_queue, (e -> 'generation')::int, (e -> 'priority')::int, nextval('task_line_ticks'), e ->> 'line',
				p_now + (e -> 'delayMs')::float8, e ->> 'group', (e -> 'rank')::float8, 'new', e ->> 'note', e ->> 'message');
			IF e ->> 'group' = '' THEN
				v_fresh := v_fresh || (e ->> 'id');
			END IF;
		ELSE
			CONTINUE WHEN c.generation >= (e -> 'generation')::int;
			UPDATE task_line_queues SET calls = calls - 1 WHERE queue = c.queue;
			UPDATE task_line_calls SET
				queue = v_queue, generation = (e -> 'generation')::int, priority = (e -> 'priority')::int,
				message = e ->> 'message', returns = 0, state = 'new', holder = NULL
			WHERE id = e ->> 'id';
			PERFORM move_task_call(e ->> 'id', e, p_now);
		END IF;
		v_growth := v_growth + 1;
		PERFORM place_task_call(e ->> 'id');
	END LOOP;
	INSERT INTO task_line_queues AS q (queue, calls) VALUES (v_queue, v_growth)
	ON CONFLICT (queue) DO UPDATE SET calls = q.calls + v_growth WHERE v_growth <> 0;
	RETURN v_fresh;
END
$$;

CREATE OR REPLACE FUNCTION claim_task_calls(p jsonb, p_fresh text[], p_now float8, p_timing jsonb) RETURNS jsonb[]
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

CREATE OR REPLACE FUNCTION find_task_stop(p_queue text, p_key text, p_limit float8, p_now float8, p_timing jsonb) RETURNS float8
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

CREATE FUNCTION read_task_rule(p_rules jsonb, p_rule text) RETURNS float8
LANGUAGE sql IMMUTABLE
AS $$ SELECT CASE WHEN starts_with(p_rule, '#') THEN substr(p_rule, 2)::float8 ELSE (p_rules -> p_rule)::float8 END $$;
