import { isFinalRunState } from '@celeriac/core'
import { Faults } from './faults.ts'
import { withFlows } from './flows/draw-flows.ts'
import { EventStarts } from './flows/event-starts.ts'
import type { Violation } from './invariants/violation.ts'
import { withReuse } from './reuse.ts'
import { intoPools } from './pools.ts'
import { dagNameOf, runIdOf, Users } from './users.ts'
import { drawWorkload } from './workload.ts'
import { World } from './world.ts'

export interface SeedResult {
  readonly seed: number
  readonly violation: Violation | null
  /** Of the whole run: equal for equal runs. */
  readonly digest: number
  readonly steps: number
  readonly virtualMs: number
  readonly faults: number
  readonly executions: number
}

export interface SeedOptions {
  /** Is told the story, line by line. */
  readonly story?: (at: number, what: string) => void
}

/** Every accepted run ends within this time once faults have stopped: time limits, their grace, retries and losses included. */
const patienceMs = 600_000
/** Until everything that was on its way has arrived, and leases have run out. */
const aftermathMs = 25_000

/** Runs one seed from its beginning until every run is final and everything has come to rest, or something is wrong. */
export async function simulateSeed(seed: number, { story }: SeedOptions = {}): Promise<SeedResult> {
  const world = new World(seed, story ?? (() => {}), story !== undefined)
  const { loop, watch, weather, database, executions } = world
  const users = new Users(
    world,
    world.badHosts?.drawWorkload() ??
      world.sites.withDemands(intoPools(withReuse(withFlows(drawWorkload(seed), seed), seed), seed)),
  )
  const events = new EventStarts(world, dagNameOf(runIdOf(seed, 0)))
  const faults = new Faults(world)
  world.tell(() => `weather ${JSON.stringify({ ...weather, faults: [...weather.faults] })}`)
  for (const pool of world.pools.values()) world.tell(() => `pool ${JSON.stringify(pool)}`)
  for (const machine of world.machines) machine.start(world.random.between(0, 500))
  users.start()
  faults.start()
  world.badHosts?.start(world)
  // This is asked after every step, so it builds no lists.
  const isOver = (): boolean => {
    if (!users.isDone || world.isFaulty) return false
    for (const { head } of database.runs.values()) if (!isFinalRunState(head.state)) return false
    return database.runs.size > 0 && events.isDone
  }
  let overAt: number | null = null
  await loop.run(weather.faultyMs + patienceMs, () => {
    if (watch.violation !== null) return true
    if (!isOver()) overAt = null
    else overAt ??= loop.now
    if (overAt === null || loop.now - overAt <= aftermathMs) return false
    // Copies of a message that kills its worker outlive their run, each up to its delivery limit, and a queue does not
    // drain while its worker is dead. Deaths without an end use up the patience, and their message is a leftover then.
    return world.machines.every(({ endedAt }) => loop.now - endedAt > aftermathMs)
  })
  judgeEnd(world, users, overAt !== null)
  events.judge(true)
  world.badHosts?.judgeEnd(world)
  for (const line of world.standings()) world.tell(() => line)
  const { steps, digest, now } = loop
  const { violation } = watch
  return {
    seed,
    violation,
    digest,
    steps,
    virtualMs: Math.round(now),
    faults: faults.count,
    executions: executions.all.length,
  }
}

/** What can be said at the end only. */
function judgeEnd(world: World, users: Users, isOver: boolean): void {
  const { watch, database, executions, weather } = world
  if (!isOver) {
    const open = [...database.runs.values()].filter(({ head }) => !isFinalRunState(head.state))
    const states = open.map(
      ({ head, name, tasks }) => `${name} ${head.state}: ${tasks.map(({ state }) => state).join()}`,
    )
    return watch.fail(
      'terminates',
      users.isDone ? states.join('; ') : `users still wait; ${states.join('; ')}`,
    )
  }
  const running = executions.running()
  if (running.length > 0)
    watch.fail(
      'nothing_left',
      `still runs: ${running.map(({ attempt }) => watch.nameOf(attempt.attemptId)).join()}`,
    )
  const leftovers = watch.leftovers()
  if (leftovers.length > 0) watch.fail('nothing_left', `the broker still holds ${leftovers.join()}`)
  // A skip that arrives first starts the run again too, and the rerun is stale then.
  for (const [runId, version] of users.rerunOf)
    if (database.findRunHead(runId)?.version === version)
      watch.fail('rerun_is_heard', `${runId} was not run again`)
  if (weather.faultyMs > 0) return
  const seen = new Set<string>()
  for (const { attempt } of executions.all) {
    if (seen.has(attempt.attemptId))
      watch.fail('no_needless_execution', `${watch.nameOf(attempt.attemptId)} ran more than once`)
    seen.add(attempt.attemptId)
  }
}
