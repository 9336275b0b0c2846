-- compatible: adds the lines in which limited calls wait, and two columns that may be null; nothing else refers to them.

CREATE SEQUENCE "task_line_ticks" INCREMENT BY 1 MINVALUE 1 MAXVALUE 9223372036854775807 START WITH 1 CACHE 1;
CREATE TABLE "task_line_calls" (
	"id" text COLLATE "C" PRIMARY KEY NOT NULL,
	"queue" text NOT NULL,
	"generation" integer NOT NULL,
	"priority" integer NOT NULL,
	"age" bigint NOT NULL,
	"line" text NOT NULL,
	"due_ms" double precision NOT NULL,
	"group_key" text NOT NULL,
	"rank" double precision NOT NULL,
	"is_leader" boolean DEFAULT false NOT NULL,
	"is_pinned" boolean DEFAULT false NOT NULL,
	"state" text NOT NULL,
	"at_ms" double precision,
	"holder" text,
	"returns" integer DEFAULT 0 NOT NULL,
	"note" text NOT NULL,
	"message" text NOT NULL
);

CREATE TABLE "task_line_gates" (
	"key" text NOT NULL,
	"queue" text NOT NULL,
	"due_ms" double precision,
	"since_ms" double precision,
	CONSTRAINT "task_line_gates_pkey" PRIMARY KEY("key","queue")
);

CREATE TABLE "task_line_queues" (
	"queue" text PRIMARY KEY NOT NULL,
	"calls" bigint DEFAULT 0 NOT NULL,
	"rules" text DEFAULT '' NOT NULL,
	"rules_changed_ms" double precision DEFAULT 0 NOT NULL
);

CREATE TABLE "task_lines" (
	"queue" text NOT NULL,
	"line" text NOT NULL,
	"gate" text NOT NULL,
	"priority" integer NOT NULL,
	"turn" bigint NOT NULL,
	CONSTRAINT "task_lines_pkey" PRIMARY KEY("queue","line")
);

ALTER TABLE "task_limits" ADD COLUMN "turn_interval_ms" double precision;
ALTER TABLE "task_limits" ADD COLUMN "turn_holder" text;
CREATE INDEX "task_line_calls_line" ON "task_line_calls" USING btree ("queue","line","priority","age") WHERE state = 'line';
CREATE INDEX "task_line_calls_followers" ON "task_line_calls" USING btree ("group_key","rank","age") WHERE state = 'follows';
CREATE INDEX "task_line_calls_reviews" ON "task_line_calls" USING btree ("queue","at_ms","age") WHERE state = 'review';
CREATE INDEX "task_line_calls_claimed" ON "task_line_calls" USING btree ("queue","at_ms") WHERE holder is not null;
CREATE UNIQUE INDEX "task_line_calls_leaders" ON "task_line_calls" USING btree ("group_key") WHERE is_leader;
CREATE INDEX "task_line_gates_due" ON "task_line_gates" USING btree ("queue","due_ms");
CREATE INDEX "task_lines_gate" ON "task_lines" USING btree ("queue","gate","priority","turn");

-- These functions take the steps of `MemoryCalls` and `MemoryExchange` in packages/queue, which explain them. A line can
-- have keys that other queues share, so every writer holds one advisory lock: the ASCII of "tasklin".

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

CREATE FUNCTION next_task_turn(p_key text, p_interval_ms float8, p_now float8) RETURNS float8
LANGUAGE plpgsql
AS $$
BEGIN
	RETURN greatest(p_now, (
		SELECT next_turn_ms + coalesce(p_interval_ms - turn_interval_ms, 0) FROM task_limits WHERE key = p_key FOR UPDATE));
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
		IF (SELECT count(*) FROM jsonb_each(v_leases) l WHERE l.value::float8 > p_now) >= p_limit THEN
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

-- Applies the releases, ends and entries of an exchange, and returns the ids of the new calls that have no group.
CREATE FUNCTION change_task_calls(p jsonb, p_now float8, p_steps int) RETURNS text[]
LANGUAGE plpgsql
AS $$
DECLARE
	v_queue text := p ->> 'queue';
	v_fresh text[] := '{}';
	v_growth int := 0;
	v_lease_end float8;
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
			WHERE id = e ->> 'id' AND holder = e ->> 'holder';
			CONTINUE WHEN NOT FOUND;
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
	v_limit float8;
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
		FOR k IN SELECT * FROM task_line_keys(l.line) WHERE cardinality(v_heads) > 0 AND v_rules ? rule LOOP
			v_until := find_task_stop(v_queue, k.limit_key, (v_rules -> k.rule)::float8, p_now, p_timing);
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
			v_start := p_now;
			FOR k IN SELECT * FROM task_line_keys(l.line) LOOP
				UPDATE task_line_gates SET since_ms = NULL WHERE key = k.limit_key AND queue = v_queue;
				v_limit := (v_rules -> k.rule)::float8;
				CONTINUE WHEN v_limit IS NULL;
				IF starts_with(k.limit_key, 'rate:') THEN
					v_start := next_task_turn(k.limit_key, v_limit, p_now);
					INSERT INTO task_limits (key, next_turn_ms, turn_interval_ms, turn_holder, expires_at)
					VALUES (k.limit_key, v_start + v_limit, v_limit, v_holder, to_timestamp(ceil((v_start + v_limit) / 60000) * 60))
					ON CONFLICT (key) DO UPDATE SET
						next_turn_ms = excluded.next_turn_ms, turn_interval_ms = v_limit, turn_holder = v_holder,
						expires_at = excluded.expires_at;
				-- A key without a row could not be locked, so another holder may have come first.
				ELSIF NOT (SELECT is_granted FROM acquire_task_lease(k.limit_key, v_holder, v_limit::int, v_lease_ms)) THEN
					RAISE EXCEPTION 'a lease was taken meanwhile' USING ERRCODE = 'serialization_failure';
				END IF;
			END LOOP;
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
		v_fresh := change_task_calls(p, v_now, (p_timing -> 'steps')::int);
		UPDATE task_line_queues SET rules = v_rules, rules_changed_ms = v_now
		WHERE queue = v_queue AND rules <> v_rules AND rules_changed_ms <= v_now - (p_timing -> 'rulesMs')::float8;
		IF FOUND THEN
			UPDATE task_line_gates SET due_ms = v_now WHERE queue = v_queue AND due_ms > v_now;
		ELSE
			UPDATE task_line_queues SET rules = '' WHERE queue = v_queue AND rules NOT IN (v_rules, '');
		END IF;
		v_claims := claim_task_calls(p, v_fresh, v_now, p_timing);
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
