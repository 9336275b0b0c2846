-- The journals of durable calls, and the list of failures. `MemoryJournalStore` in packages/queue takes the same steps.
--
-- A step locks only its journal's row, and rows are locked in the order of their keys. An event and a call that begins to
-- watch it must not miss each other, so only these two take an advisory lock: the ASCII of "taskjou".

CREATE FUNCTION write_task_journals(p_scope text, p_writes jsonb) RETURNS jsonb
LANGUAGE plpgsql
SET enable_seqscan = off
SET jit = off
AS $$
DECLARE
	v_answers jsonb[] := array_fill(NULL::jsonb, ARRAY[jsonb_array_length(p_writes)]);
	v_watchers text[] := '{}';
	w record;
BEGIN
	IF p_writes @> '[{"action": "put"}]' THEN
		PERFORM pg_advisory_xact_lock(32758245649706869);
		v_watchers := ARRAY(
			SELECT key FROM task_journal_watches WHERE watched = ANY (ARRAY(
				SELECT p_scope || (e ->> 'key') FROM jsonb_array_elements(p_writes) e WHERE e ->> 'action' = 'put')));
	ELSIF p_writes @? '$[*].wait.watches[0]' THEN
		PERFORM pg_advisory_xact_lock_shared(32758245649706869);
	END IF;
	FOR w IN
		SELECT (p_scope || (e ->> 'key')) COLLATE "C" AS key, e, n FROM jsonb_array_elements(p_writes) WITH ORDINALITY a (e, n)
		UNION ALL SELECT unnest(v_watchers), NULL, 0
		ORDER BY 1, 3
	LOOP
		IF w.n = 0 THEN
			PERFORM FROM task_journals WHERE key = w.key FOR UPDATE;
		ELSE
			v_answers[w.n] := write_task_journal(p_scope, p_scope || (w.e ->> 'key'), w.e);
		END IF;
	END LOOP;
	RETURN to_jsonb(v_answers);
END
$$;

CREATE FUNCTION write_task_journal(p_scope text, p_key text, p jsonb) RETURNS jsonb
LANGUAGE plpgsql
AS $$
DECLARE
	v_action text := p ->> 'action';
	v_now float8 := floor(date_part('epoch', clock_timestamp()) * 1000);
	v_expires float8 := v_now + (p -> 'keepMs')::float8;
	v_sweep float8 := ceil(v_expires / 60000) * 60000;
	v_watches text[];
	v_added int;
	j task_journals;
BEGIN
	IF v_action IN ('put', 'open') THEN
		INSERT INTO task_journals (key, expires_ms, sweep_ms) VALUES (p_key, v_expires, v_sweep)
		ON CONFLICT (key) DO UPDATE SET length = 0 WHERE false;
	END IF;
	SELECT * INTO j FROM task_journals WHERE key = p_key FOR UPDATE;
	IF (CASE
		WHEN v_action IN ('put', 'open') THEN true
		WHEN j.queue IS NULL AND j.expires_ms <= v_now THEN false
		WHEN v_action = 'standby' THEN j.owner IS NOT NULL
		WHEN v_action = 'resumed' THEN j.wait_run = p ->> 'run'
		ELSE j.owner = p ->> 'run' END) IS NOT TRUE
	THEN
		RETURN jsonb_build_object('isAccepted', false, 'added', 0, 'now', v_now, 'entries', '[]'::jsonb);
	END IF;
	IF v_action = 'reset' OR (j.queue IS NULL AND j.expires_ms <= v_now) THEN
		DELETE FROM task_journal_entries WHERE key = p_key;
	END IF;
	INSERT INTO task_journal_entries (key, name, position, at_ms, value)
	SELECT p_key, e ->> 'name', j.length + n, v_now, e ->> 'value' FROM jsonb_array_elements(p -> 'entries') WITH ORDINALITY a (e, n)
	ON CONFLICT DO NOTHING;
	GET DIAGNOSTICS v_added = ROW_COUNT;
	IF v_action IN ('release', 'standby', 'resumed') AND (j.queue IS NOT NULL OR p ? 'wait') THEN
		v_watches := ARRAY(SELECT DISTINCT p_scope || jsonb_array_elements_text(p #> '{wait,watches}'));
		DELETE FROM task_journal_watches WHERE key = p_key;
		INSERT INTO task_journal_watches (key, watched) SELECT p_key, unnest(v_watches);
		j.queue := p_scope || (p #>> '{wait,queue}');
		j.due_ms := (p #> '{wait,dueAt}')::float8;
		j.wait_run := CASE WHEN p ? 'wait' THEN p ->> 'run' END;
		j.is_in_line := (p #> '{wait,isInLine}')::boolean;
		j.message := p #>> '{wait,message}';
		IF p ? 'wait' AND (j.is_woken OR EXISTS (SELECT FROM task_journals WHERE key = ANY (v_watches) AND expires_ms > v_now)) THEN
			j.due_ms := least(j.due_ms, v_now);
		END IF;
	END IF;
	IF v_action <> 'put' OR v_added > 0 THEN
		UPDATE task_journals SET
			owner = CASE v_action WHEN 'open' THEN p ->> 'run' WHEN 'release' THEN NULL ELSE owner END,
			length = length + jsonb_array_length(p -> 'entries'), is_woken = is_woken AND v_action <> 'release',
			expires_ms = v_expires, sweep_ms = CASE WHEN j.queue IS NULL THEN v_sweep END,
			queue = j.queue, due_ms = j.due_ms, wait_run = j.wait_run, is_in_line = j.is_in_line, message = j.message
		WHERE key = p_key;
	END IF;
	IF v_action = 'put' AND v_added > 0 THEN
		UPDATE task_journals SET due_ms = least(due_ms, v_now)
		WHERE key = ANY (ARRAY(SELECT key FROM task_journal_watches WHERE watched = p_key));
	END IF;
	RETURN jsonb_build_object(
		'isAccepted', true, 'added', v_added, 'now', v_now,
		'entries', CASE WHEN v_action = 'open' THEN read_task_journal(p_key) ELSE '[]' END);
END
$$;

CREATE FUNCTION read_task_journal(p_key text) RETURNS jsonb
LANGUAGE plpgsql STABLE
SET enable_seqscan = off
AS $$
BEGIN
	RETURN (
		SELECT coalesce(jsonb_agg(jsonb_build_object('name', name, 'value', value, 'at', at_ms) ORDER BY position), '[]')
		FROM task_journal_entries WHERE key = p_key);
END
$$;

-- The table goes from empty to large within seconds, so the plan of this poll must not depend on statistics.
CREATE FUNCTION take_due_task_calls(p_scope text, p_queue text, p_limit int, p_lease_ms float8) RETURNS jsonb
LANGUAGE plpgsql
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $$
DECLARE
	v_now float8 := floor(date_part('epoch', clock_timestamp()) * 1000);
	v_calls jsonb[] := '{}';
	j record;
BEGIN
	FOR j IN
		SELECT key, wait_run, owner, message FROM task_journals WHERE queue = p_scope || p_queue AND due_ms <= v_now
		ORDER BY due_ms LIMIT p_limit FOR UPDATE SKIP LOCKED
	LOOP
		UPDATE task_journals SET due_ms = v_now + p_lease_ms WHERE key = j.key;
		v_calls := v_calls || jsonb_build_object(
			'key', substr(j.key, length(p_scope) + 1), 'run', j.wait_run, 'owner', j.owner, 'message', j.message);
	END LOOP;
	RETURN jsonb_build_object('calls', v_calls, 'nextInMs', (
		SELECT greatest(0, due_ms - v_now) FROM task_journals WHERE queue = p_scope || p_queue ORDER BY due_ms LIMIT 1));
END
$$;

CREATE FUNCTION delete_task_journals(p_keys text[]) RETURNS int
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
BEGIN
	DELETE FROM task_journals WHERE key = ANY (p_keys);
	DELETE FROM task_journal_entries WHERE key = ANY (p_keys);
	DELETE FROM task_journal_watches WHERE key = ANY (p_keys);
	RETURN cardinality(p_keys);
END
$$;

CREATE FUNCTION add_task_failures(p_scope text, p_failures jsonb, p_max int, p_keep_ms float8) RETURNS void
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
	v_dropped int;
BEGIN
	-- This locks the scope's row, so that two workers do not trim the list at once.
	INSERT INTO task_failure_drops (scope) VALUES (p_scope) ON CONFLICT (scope) DO UPDATE SET dropped = 0 WHERE false;
	INSERT INTO task_failures (scope, key, call_id, task, at_ms, value)
	SELECT p_scope, e ->> 'key', e ->> 'callId', e ->> 'task', (e -> 'at')::float8, e ->> 'value' FROM jsonb_array_elements(p_failures) e
	ON CONFLICT DO NOTHING;
	DELETE FROM task_failures WHERE scope = p_scope AND at_ms < date_part('epoch', now()) * 1000 - p_keep_ms;
	DELETE FROM task_failures WHERE scope = p_scope AND key = ANY (ARRAY(
		SELECT key FROM task_failures WHERE scope = p_scope ORDER BY at_ms DESC, key DESC OFFSET p_max));
	GET DIAGNOSTICS v_dropped = ROW_COUNT;
	UPDATE task_failure_drops SET dropped = dropped + v_dropped WHERE scope = p_scope AND v_dropped > 0;
END
$$;
