import type { Operation, Statement } from '../../database.ts'

// A chord whose header was complete keeps its size: a publisher that was restarted sets it once more.
const setSize: Statement = {
  name: 'set_task_chord_size',
  text: `
    insert into task_chords as c (group_id, size, expires_at)
    values ($1, $2, now() + $3::float8 * interval '1 ms')
    on conflict (group_id) do update set size = excluded.size, expires_at = excluded.expires_at
    where c.claim_holder is null and c.ended_at is null`,
}
const grow: Statement = {
  name: 'grow_task_chord',
  text: `
    insert into task_chords as c (group_id, extra, expires_at)
    values ($1, $2, now() + $3::float8 * interval '1 ms')
    on conflict (group_id) do update set extra = c.extra + excluded.extra, expires_at = excluded.expires_at
    where c.claim_holder is null and c.ended_at is null`,
}

/** Says how many members a header has. */
export const setTaskChordSize: Operation<'setTaskChordSize'> = async (database, chord) => {
  await database.call(setSize, [chord.groupId, chord.size, chord.expiresMs])
}

/** Adds members to a header, also before its size is known. */
export const growTaskChord: Operation<'growTaskChord'> = async (database, chord) => {
  await database.call(grow, [chord.groupId, chord.members, chord.expiresMs])
}

const listParts: Statement = {
  name: 'list_task_chord_parts',
  text: `
    select task_id as "taskId", group_index as "groupIndex", part from task_chord_parts
    where group_id = $1
    order by group_index nulls last, arrival`,
}

/** The counted parts of a chord, in the order of its header; members without an index last, as they arrived. */
export const listTaskChordParts: Operation<'listTaskChordParts'> = (database, groupId) =>
  database.call(listParts, [groupId])

// One statement, hence one transaction. The row stays: a part that comes again must find out that it is late.
const end: Statement = {
  name: 'end_task_chord',
  text: `
    with ended as (
      update task_chords set ended_at = coalesce(ended_at, now()), claim_holder = null, claimed_until = null,
        expires_at = coalesce(now() + $2::float8 * interval '1 ms', expires_at)
      where group_id = $1
      returning group_id
    )
    delete from task_chord_parts p using ended where p.group_id = ended.group_id`,
}

export const endTaskChord: Operation<'endTaskChord'> = async (database, groupId, expiresMs = null) => {
  await database.call(end, [groupId, expiresMs])
}
