/** Firing on events on PostgreSQL, where transactions overlap and several beats look at once. */
import { maxEventDepth, type JsonObject, type NewSchedule, type Store } from '@celeriac/core'
import { newId } from '@celeriac/runtime'
import { parseExposition, valueOf } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { BeatHarness, passUntilIdle } from './beat-harness.ts'

let harness: BeatHarness
beforeAll(async () => {
  harness = await BeatHarness.create()
})
afterAll(() => harness?.close())

async function follow(sources: readonly string[], over: Partial<NewSchedule> = {}) {
  const target = { kind: 'dag', dag: await harness.dag(), version: null } as const
  const spec: JsonObject = { after: sources.map((dag) => ({ dag })) }
  return harness.schedule({ spec, target, nextDueAt: null, ...over })
}

async function createRun(dag: string, day = 1): Promise<string> {
  const { dagId } = (await harness.store.findDagVersion({ idOrName: dag }))!
  const at = new Date(Date.UTC(2026, 0, day)).toISOString()
  const date = at.slice(0, 10)
  const context = {
    due_at: at,
    due_date: date,
    interval_start: at,
    interval_end: at,
    interval_date: date,
    parameters: {},
  }
  const run = { id: newId(), dagId, dagVersion: 1, datasets: {}, idempotencyKey: null, context }
  return (await harness.store.createRun(run)).head.id
}

const succeeding = (id: string): string =>
  `update runs set state = 'succeeded', started_at = now(), finished_at = now() where id = '${id}'`
const succeed = async (dag: string, day?: number): Promise<string> => {
  const id = await createRun(dag, day)
  await harness.database.sql(succeeding(id))
  return id
}
const causesOf = async (schedule: { readonly id: string }) =>
  (await harness.firings(schedule)).map(({ causes }) => causes?.map(({ runId }) => runId))

test('two beats fire each due date once while the runs of two sources end in any order', async () => {
  const sources = [await harness.dag(), await harness.dag()] as const
  const [both, single] = [await follow(sources), await follow([sources[0]])]
  const beats = await Promise.all([harness.beat(), harness.beat()])
  const days = Array.from({ length: 60 }, (_, index) => index + 1)
  const ending = { isDone: false }
  const passes = beats.map(async (beat) => {
    while (!ending.isDone) await beat.passOnce()
    await passUntilIdle(beat)
  })
  const firsts: string[] = []
  try {
    for (const day of days) {
      firsts.push(await succeed(sources[0], day))
      // 7 and 60 have no common factor, so this visits every day too.
      await succeed(sources[1], ((day * 7) % days.length) + 1)
    }
  } finally {
    ending.isDone = true
  }
  await Promise.all(passes)
  // Each beat may have found the schedule locked by the other in its last pass.
  await passUntilIdle(beats[0])
  expect((await causesOf(single)).flat().map(String).toSorted()).toEqual(firsts.toSorted())
  const heads = await Promise.all(
    (await harness.firings(both)).map(({ id }) => harness.store.findRunHead(id)),
  )
  expect(new Set(heads.map((head) => `${head?.trigger} ${head?.context?.due_date}`)).size).toBe(days.length)
  expect(heads.map((head) => head?.trigger)).toEqual(days.map(() => 'event'))
  expect(await harness.database.sql('select 1 from schedule_events')).toEqual([])
  const series = await parseExposition(await harness.metrics.expose())
  expect(valueOf(series, 'schedule_events_total', { source: 'dag' })).toBe(180)
  expect(valueOf(series, 'schedule_event_firings_total', { outcome: 'started' })).toBe(120)
})

test('an event that commits after a later one was fired is not lost', async () => {
  const source = await harness.dag()
  const schedule = await follow([source])
  const beat = await harness.beat()
  const [slow, fast] = [await createRun(source), await createRun(source)]
  const head = (await harness.store.findRunHead(fast))!
  const { epoch } = await harness.store.claimPartition({ partition: head.partition, owner: 'test' })
  // The event gets its position now, and its transaction stays open.
  await harness.database.sql(`begin; set constraints all immediate; ${succeeding(slow)}`)
  await harness.store.commitBatch({
    fences: [{ partition: head.partition, epoch }],
    heads: [
      { fromVersion: 1, head: { ...head, version: 2, state: 'succeeded', startedAt: 1, finishedAt: 2 } },
    ],
    tasks: [],
    attempts: [],
    deployments: [],
  })
  await passUntilIdle(beat)
  const before = await causesOf(schedule)
  await harness.database.sql('commit')
  await passUntilIdle(beat)
  expect([before, await causesOf(schedule)]).toEqual([[[fast]], [[fast], [slow]]])
})

test.each(['before', 'after'])('a beat that dies %s its commit leaves one firing', async (moment) => {
  const source = await harness.dag()
  const schedule = await follow([source])
  const runId = await succeed(source)
  const fireSchedule: Store['fireSchedule'] = async (request) => {
    if (moment === 'after') await harness.store.fireSchedule(request)
    throw new Error('died')
  }
  await (await harness.beat({ store: { ...harness.store, fireSchedule } })).passOnce()
  await passUntilIdle(await harness.beat())
  expect(await causesOf(schedule)).toEqual([[runId]])
})

test('at the limit of open runs an event waits, and then starts with the times of its source', async () => {
  const source = await harness.dag()
  const schedule = await follow([source])
  const gate = () => ({ maxOpenRuns: null, maxOpenRunsPerDag: 1, isAdmitted: true })
  const beat = await harness.beat({ admission: { gate, kick: () => undefined } })
  for (const day of [3, 4]) await succeed(source, day)
  await passUntilIdle(beat)
  const [first, second] = await harness.firings(schedule)
  expect([first?.state, second?.state]).toEqual(['started', 'waiting'])
  await harness.database.sql(succeeding(first!.id))
  await passUntilIdle(beat)
  expect(await harness.store.findRunHead(second!.id)).toMatchObject({
    trigger: 'event',
    context: { due_date: '2026-01-04' },
  })
})

test('a cycle that registration did not see ends with a failed firing', async () => {
  const dag = await harness.dag()
  const schedule = await follow([dag], { target: { kind: 'dag', dag, version: null } })
  const beat = await harness.beat()
  const start = await createRun(dag)
  await harness.database.sql(`update runs set event_depth = ${maxEventDepth - 1} where id = '${start}'`)
  await harness.database.sql(succeeding(start))
  await passUntilIdle(beat)
  await harness.database.sql(succeeding((await harness.firings(schedule))[0]!.id))
  await passUntilIdle(beat)
  expect(await harness.firings(schedule)).toMatchObject([
    { state: 'started' },
    { state: 'failed', message: expect.stringContaining('look for a cycle') },
  ])
})
