/** Schedules that follow a DAG, a data set and a model, and the part of the real beat that fires them. */
import { sourceKey, type EventSource, type OverlapPolicy } from '@celeriac/core'
import { Loop } from '@celeriac/runtime'
import type { BeatDeps } from '../../../../packages/workflows/src/beat/beat-deps.ts'
import { fireEvents } from '../../../../packages/workflows/src/beat/fire-events.ts'
import { WaitingFirings } from '../../../../packages/workflows/src/beat/start-waiting.ts'
import { firingFault } from '../invariants/event-oracle.ts'
import type { Program } from '../programs.ts'
import { Random } from '../random.ts'
import { epochMs } from '../sim-process.ts'
import type { World } from '../world.ts'
import { followerDags, hasEventStarts } from './draw-flows.ts'

const lookEveryMs = 500
const lastNewsAtMs = 15_000

export class EventStarts {
  readonly #world: World
  #unraised = 0

  /** `sourceDag` is a DAG that users run. */
  constructor(world: World, sourceDag: string) {
    this.#world = world
    if (!hasEventStarts(world.seed)) return
    const random = new Random(world.seed, 43)
    const [dag, dataset, drift] = [{ dag: sourceDag }, { dataset: 7 }, { drift: 'churn' }]
    const [first, second] = followerDags
    const overlap = (): OverlapPolicy => random.pick(['allow', 'allow', 'queue', 'skip', 'queue'])
    this.#addSchedule(first, random.pick([[dag], [dataset], [drift]]), overlap())
    this.#addSchedule(second, random.pick([[{ dag: first }], [dag, dataset], [dataset, drift]]), overlap())
    // News often comes in bursts, even within one millisecond.
    for (let left = 2 + random.below(5), atMs = 0; left > 0; left--) {
      if (random.chance(0.6)) atMs = random.below(lastNewsAtMs)
      this.#raise(atMs, sourceKey(random.pick<EventSource>([dataset, drift])))
    }
    world.database.schedules.onFired = () => this.judge(false)
  }

  /** No event is still to come or to be read, and no firing waits. */
  get isDone(): boolean {
    for (const { inbox, firings } of this.#world.database.schedules.all.values())
      if (inbox.some(({ isSeen }) => !isSeen) || firings.some(({ state }) => state === 'waiting'))
        return false
    return this.#unraised === 0
  }

  judge(isEnd: boolean): void {
    const { database, watch } = this.#world
    for (const schedule of database.schedules.all.values()) {
      const fault = firingFault(database, schedule, isEnd)
      if (fault !== null) watch.fail('events_fire_once', fault)
    }
  }

  #raise(atMs: number, source: string): void {
    const { loop, database, tell } = this.#world
    this.#unraised++
    loop.after(atMs, null, 'news', () => {
      this.#unraised--
      tell(() => `news of ${source}`)
      database.schedules.raise({ source })
    })
  }

  #addSchedule(dag: string, after: readonly EventSource[], overlap: OverlapPolicy): void {
    const name = `start ${dag}`
    this.#world.tell(() => `${name} after ${JSON.stringify(after)}, overlap ${overlap}`)
    this.#world.database.schedules.add({
      id: `00000000-0000-4000-8000-00000000000${this.#world.database.schedules.all.size}`,
      name,
      target: { kind: 'dag', dag, version: null },
      spec: { after } as never,
      overlap,
      overlapLimitMs: 3_600_000,
      catchUp: { kind: 'last' },
      isEnabled: true,
      version: 1,
      ownerDagId: null,
      anchorAt: epochMs,
      createdAt: epochMs,
      updatedAt: epochMs,
      endAt: null,
      nextDueAt: null,
      lastDueAt: null,
    })
  }
}

/** The two steps of a beat's pass that concern events. `Beat` itself loads modules in real time, which no seed controls. */
export function createEventBeat(deps: BeatDeps): Program {
  const loop = new Loop()
  const waiting = new WaitingFirings(deps)
  const pass = async (): Promise<number> => {
    try {
      await fireEvents(deps, loop.signal)
      await waiting.startOnce(loop.signal)
    } catch (err) {
      deps.logger.warn({ err }, 'schedules cannot be fired')
    }
    return lookEveryMs
  }
  return { start: async () => loop.start(deps.clock, 0, pass), stop: () => loop.stop() }
}
