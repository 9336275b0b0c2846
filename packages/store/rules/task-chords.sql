-- Chords in the result backend.

-- Counts parts of chords and decides who publishes a body; src/operations/task-results/add-task-chord-parts.ts says what
-- goes in and out. The chord's row is locked until the transaction ends, so parts of one chord follow one another:
-- exactly one sees the header become complete. Rows are locked in the order of group ids, so calls with parts of the
-- same chords cannot deadlock. Whoever has the claim keeps it for the lease; then the next who asks gets it.
CREATE FUNCTION add_task_chord_parts(
	p_group_ids text[], p_task_ids text[], p_group_indexes int[], p_parts text[], p_holders text[],
	p_lease_ms float8, p_expires_ms float8
) RETURNS TABLE ("position" int, outcome text, counted int, size int, retry_after_ms float8)
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
#variable_conflict use_column
DECLARE
	v_part record;
	v_chord task_chords;
	-- Not now(): a transaction that waited for the row must see the time at which it got it.
	v_now timestamptz;
	v_lease interval := p_lease_ms * interval '1 millisecond';
	v_expires interval := p_expires_ms * interval '1 millisecond';
BEGIN
	FOR v_part IN
		SELECT u.position, u.group_id, u.task_id, u.group_index, u.part, u.holder
		FROM unnest(p_group_ids, p_task_ids, p_group_indexes, p_parts, p_holders)
			WITH ORDINALITY AS u(group_id, task_id, group_index, part, holder, position)
		ORDER BY u.group_id, u.position
	LOOP
		-- Makes the row or locks it, in one statement: nothing can delete it in between.
		INSERT INTO task_chords AS c (group_id, expires_at) VALUES (v_part.group_id, now() + v_expires)
		ON CONFLICT (group_id) DO UPDATE SET expires_at = excluded.expires_at
		RETURNING c.* INTO v_chord;
		position := v_part.position;
		retry_after_ms := NULL;
		IF v_chord.ended_at IS NOT NULL THEN
			outcome := 'ended';
		ELSE
			INSERT INTO task_chord_parts (group_id, task_id, group_index, arrival, part)
			VALUES (v_part.group_id, v_part.task_id, v_part.group_index, v_chord.counted, v_part.part)
			ON CONFLICT (group_id, task_id) DO NOTHING;
			IF FOUND THEN
				v_chord.counted := v_chord.counted + 1;
			END IF;
			v_now := clock_timestamp();
			IF v_chord.size IS NULL OR v_chord.counted < v_chord.size + v_chord.extra THEN
				outcome := 'waiting';
			ELSIF v_chord.claimed_until > v_now AND v_chord.claim_holder <> v_part.holder THEN
				outcome := 'claimed';
				retry_after_ms := ceil(extract(epoch FROM v_chord.claimed_until - v_now) * 1000);
			ELSE
				outcome := 'complete';
				v_chord.claim_holder := v_part.holder;
				v_chord.claimed_until := v_now + v_lease;
			END IF;
			UPDATE task_chords c SET
				counted = v_chord.counted,
				claim_holder = v_chord.claim_holder,
				claimed_until = v_chord.claimed_until
			WHERE c.group_id = v_part.group_id;
		END IF;
		counted := v_chord.counted;
		size := v_chord.size + v_chord.extra;
		RETURN NEXT;
	END LOOP;
END
$$;
