-- The lines in which limited calls wait. task-line-claims.sql takes calls out of them.
--
-- These functions take the steps of `MemoryCalls` and `MemoryExchange` in packages/queue, which explain them. A line can
-- have keys that other queues share, so every writer holds one advisory lock: the ASCII of "tasklin".

-- The tables go from empty to large within seconds, so their plans must not depend on statistics.
CREATE FUNCTION exchange_task_calls(p jsonb, p_timing jsonb) RETURNS jsonb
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

-- Applies the releases, ends and entries of an exchange, and returns the ids of the new calls that have no group.
CREATE FUNCTION change_task_calls(p jsonb, p_now float8, p_steps int) RETURNS text[]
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

CREATE FUNCTION task_line_keys(p_line text) RETURNS TABLE (rule text, limit_key text)
LANGUAGE sql IMMUTABLE ROWS 2
AS $$ SELECT split_part(part, '=', 1), split_part(part, '=', 2) FROM unnest(string_to_array(p_line, ' ')) part $$;

CREATE FUNCTION place_task_call(p_id text) RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
	c record;
	v_leader record;
BEGIN
	SELECT queue, line, priority, age, group_key, rank, is_leader INTO c FROM task_line_calls WHERE id = p_id;
	IF c.group_key <> '' AND NOT c.is_leader THEN
		SELECT id, rank, is_pinned INTO v_leader FROM task_line_calls WHERE group_key = c.group_key AND is_leader;
		IF FOUND AND (v_leader.is_pinned OR v_leader.rank <= c.rank) THEN
			UPDATE task_line_calls SET state = 'follows', holder = NULL WHERE id = p_id;
			RETURN;
		END IF;
		UPDATE task_line_calls SET is_leader = false, state = CASE WHEN holder IS NULL THEN 'follows' ELSE state END
		WHERE id = v_leader.id;
	END IF;
	UPDATE task_line_calls
	SET is_leader = group_key <> '', holder = NULL, at_ms = due_ms, state = CASE WHEN line = '' THEN 'review' ELSE 'line' END
	WHERE id = p_id;
	IF c.line <> '' AND c.age = (
		SELECT age FROM task_line_calls WHERE queue = c.queue AND line = c.line AND state = 'line' ORDER BY priority, age LIMIT 1
	) THEN
		INSERT INTO task_lines (queue, line, gate, priority, turn) VALUES (c.queue, c.line, '', c.priority, nextval('task_line_ticks'))
		ON CONFLICT (queue, line) DO UPDATE SET gate = '', priority = excluded.priority, turn = excluded.turn;
	END IF;
END
$$;

-- Lets the next call lead a group whose leader has left.
CREATE FUNCTION continue_task_group(p_group text, p_is_answered boolean, p_now float8, p_steps int) RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
	v_next text[] := ARRAY(
		SELECT id FROM task_line_calls WHERE group_key = p_group AND state = 'follows'
		ORDER BY rank, age LIMIT CASE WHEN p_is_answered THEN p_steps ELSE 1 END);
BEGIN
	IF p_is_answered THEN
		UPDATE task_line_calls SET state = 'review', at_ms = p_now, is_leader = id IS NOT DISTINCT FROM v_next[p_steps]
		WHERE id = ANY (v_next);
	ELSIF cardinality(v_next) > 0 THEN
		PERFORM place_task_call(v_next[1]);
	END IF;
END
$$;

CREATE FUNCTION move_task_call(p_id text, p_place jsonb, p_now float8) RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
	c record;
BEGIN
	SELECT group_key, is_leader INTO c FROM task_line_calls WHERE id = p_id;
	UPDATE task_line_calls SET
		line = p_place ->> 'line', group_key = p_place ->> 'group', rank = (p_place -> 'rank')::float8,
		note = p_place ->> 'note', due_ms = p_now + (p_place -> 'delayMs')::float8,
		is_leader = is_leader AND group_key = p_place ->> 'group'
	WHERE id = p_id;
	IF c.is_leader AND c.group_key <> p_place ->> 'group' THEN
		PERFORM continue_task_group(c.group_key, false, p_now, 1);
	END IF;
END
$$;

CREATE FUNCTION wake_task_gate(p_queue text, p_key text, p_now float8) RETURNS void
LANGUAGE plpgsql
AS $$
BEGIN
	IF EXISTS (SELECT FROM task_lines WHERE queue = p_queue AND gate = p_key) THEN
		UPDATE task_line_gates SET due_ms = p_now WHERE key = p_key AND queue = p_queue AND (due_ms IS NULL OR due_ms > p_now);
	ELSE
		DELETE FROM task_line_gates WHERE key = p_key AND queue = p_queue;
	END IF;
END
$$;

CREATE FUNCTION count_task_calls(p_queue text) RETURNS float8
LANGUAGE sql STABLE
AS $$
	SELECT coalesce((SELECT calls FROM task_line_queues WHERE queue = p_queue), 0)
		- (SELECT count(*) FROM task_line_calls WHERE queue = p_queue AND holder IS NOT NULL)
$$;

CREATE FUNCTION next_task_review(p_queue text) RETURNS float8
LANGUAGE sql STABLE
AS $$
	SELECT least(
		(SELECT min(at_ms) FROM task_line_calls WHERE queue = p_queue AND state = 'review'),
		(SELECT min(at_ms) FROM task_line_calls WHERE queue = p_queue AND holder IS NOT NULL))
$$;

CREATE FUNCTION wake_task_calls(p_prefixes text[]) RETURNS int
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_prefix text;
	v_count int;
	v_total int := 0;
BEGIN
	PERFORM pg_advisory_xact_lock(32758245649836398);
	FOREACH v_prefix IN ARRAY p_prefixes LOOP
		UPDATE task_line_calls SET state = 'review', at_ms = date_part('epoch', now()) * 1000
		WHERE id >= v_prefix AND id < v_prefix || chr(127) AND holder IS NULL;
		GET DIAGNOSTICS v_count = ROW_COUNT;
		v_total := v_total + v_count;
	END LOOP;
	RETURN v_total;
END
$$;

-- Purges a batch, so that workers go on in between. `last_id` is null after the last one.
CREATE FUNCTION purge_task_calls(p_queue text, p_after text, OUT purged int, OUT last_id text)
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_ids text[];
	v_groups text[];
BEGIN
	PERFORM pg_advisory_xact_lock(32758245649836398);
	v_ids := ARRAY(SELECT id FROM task_line_calls WHERE id > p_after ORDER BY id LIMIT 5000);
	last_id := v_ids[cardinality(v_ids)];
	WITH deleted AS (
		DELETE FROM task_line_calls WHERE id = ANY (v_ids) AND queue = p_queue AND holder IS NULL RETURNING group_key, is_leader
	)
	SELECT count(*), array_agg(group_key) FILTER (WHERE is_leader) INTO purged, v_groups FROM deleted;
	UPDATE task_line_queues SET calls = calls - purged WHERE queue = p_queue;
	PERFORM continue_task_group(each_group, false, 0, 1) FROM unnest(v_groups) each_group;
END
$$;
