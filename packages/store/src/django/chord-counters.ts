/**
 * Django's protocol: the caller inserts a counter with the header's results in `sub_tasks`. Each member stores its result
 * and decrements the counter under its row lock. The member that reaches zero deletes the row, then publishes the body.
 *
 * Celeriac adds two things that Python workers can ignore:
 *
 * - It marks a member as counted by rewriting `[[id, parent], null]` as `[id, null]`, an older form that Celery still
 *   reads. The mark is committed with the count and deleted with the counter, whichever side finishes the chord.
 * - At zero it replaces the counter with a claim: a row under another key, which stays until the body is published.
 *   Keeping the counter at zero instead would make a repeated Python member violate `count >= 0`.
 */
import type { DjangoChordCount, DjangoResultStore } from '@celeriac/core'
import type { RunScript, Statement } from '../database.ts'
import { finalStates, type DjangoOperation } from './task-results.ts'

const counters = 'django_celery_results_chordcounter'
const claimKey = `'celeriac.claim.' || md5($1::text)`
const nowMs = '(extract(epoch from clock_timestamp()) * 1000)::float8'

type Member = [head: string | [id: string, parent: unknown], children: Member[] | null]
type Count = Parameters<DjangoResultStore['countChordMembers']>[0]

interface Claim {
  readonly holder: string
  readonly untilMs: number
  readonly members: string
}

const insertCounter: Statement = {
  name: 'django_open_chord',
  text: `insert into ${counters} (group_id, count, sub_tasks) values ($1, $2, $3) on conflict (group_id) do nothing`,
}

export const openChord: DjangoOperation<'openChord'> = async (database, { groupId, size, members }) => {
  await database.call(insertCounter, [groupId, size, members])
}

export const countChordMembers: DjangoOperation<'countChordMembers'> = (database, count) =>
  database.script(async (run) => {
    const { groupId, taskIds } = count
    const [counter] = await run<{ readonly count: number; readonly members: string }>(
      `select count, sub_tasks as members from ${counters} where group_id = $1 for update`,
      [groupId],
    )
    if (counter === undefined) return takeOverClaim(run, count)

    const members = JSON.parse(counter.members) as Member[]
    const tasks = listTasks(members)
    const marked = markCounted(tasks, new Set(taskIds))
    let remaining = counter.count - marked
    // Python counts a redelivered member twice, and a nested group as one member. So verify a zero against the results.
    if (remaining <= 0) remaining = await countUnfinished(run, tasks)
    if (remaining === 0) {
      await run(`delete from ${counters} where group_id = $1`, [groupId])
      return writeClaim(run, count, counter.members)
    }
    if (marked > 0)
      await run(`update ${counters} set count = $2, sub_tasks = $3 where group_id = $1`, [
        groupId,
        remaining,
        JSON.stringify(members),
      ])
    return { kind: 'waiting', counted: tasks.length - remaining, size: tasks.length }
  })

const listTasks = (members: readonly Member[]): Member[] =>
  members.flatMap((member) => (member[1] === null ? [member] : listTasks(member[1])))

/** Returns how many tasks were not marked before. */
function markCounted(tasks: readonly Member[], taskIds: ReadonlySet<string>): number {
  let marked = 0
  for (const task of tasks) {
    const [head] = task
    if (typeof head === 'string' || !taskIds.has(head[0])) continue
    task[0] = head[0]
    marked++
  }
  return marked
}

async function countUnfinished(run: RunScript, tasks: readonly Member[]): Promise<number> {
  const unmarked = tasks.flatMap(([head]) => (typeof head === 'string' ? [] : [head[0]]))
  const [row] = await run<{ readonly unfinished: number }>(
    `select count(*)::int as unfinished from unnest($1::text[]) as u(task_id)
     where not exists (
       select from django_celery_results_taskresult where task_id = u.task_id and status in ${finalStates})`,
    [unmarked],
  )
  return row?.unfinished ?? 0
}

async function takeOverClaim(run: RunScript, count: Count): Promise<DjangoChordCount> {
  const [row] = await run<{ readonly claim: string; readonly nowMs: number }>(
    `select sub_tasks as claim, ${nowMs} as "nowMs" from ${counters} where group_id = ${claimKey} for update`,
    [count.groupId],
  )
  if (row === undefined) return { kind: 'unknown' }
  const { holder, untilMs, members } = JSON.parse(row.claim) as Claim
  const remainingMs = Math.ceil(untilMs - row.nowMs)
  if (holder !== count.holder && remainingMs > 0) return { kind: 'claimed', holder, remainingMs, members }
  return writeClaim(run, count, members)
}

async function writeClaim(
  run: RunScript,
  { groupId, holder, leaseMs }: Count,
  members: string,
): Promise<DjangoChordCount> {
  await run(
    `insert into ${counters} (group_id, count, sub_tasks)
     values (${claimKey}, 0, json_build_object('holder', $2::text, 'untilMs', ${nowMs} + $3, 'members', $4::text)::text)
     on conflict (group_id) do update set sub_tasks = excluded.sub_tasks`,
    [groupId, holder, leaseMs, members],
  )
  return { kind: 'claimed', holder, remainingMs: leaseMs, members }
}

const deleteClaim: Statement = {
  name: 'django_end_chord',
  text: `delete from ${counters} where group_id = ${claimKey}`,
}

export const endChord: DjangoOperation<'endChord'> = async (database, groupId) => {
  await database.call(deleteClaim, [groupId])
}
