/**
 * Each DAG of a chain sums the table of the one before, while seeded corrections reach any of them by any route. The oracle
 * adds up the first table by itself, and reads `attention`.
 */
import { failed, succeeded } from '@celeriac/testkit'
import { expect } from 'vitest'
import { drawsOf, type Draws } from '../chaos/draws.ts'
import { until } from '../support/until.ts'
import type { FollowerSite } from './follower-site.ts'

const inBerlin = (cron: string) => ({ cron, timezone: 'Europe/Berlin', catch_up: 'all' })
/** The second day has 25 hours. */
const midnights = ['2024-10-25T22:00:00.000Z', '2024-10-26T22:00:00.000Z', '2024-10-27T23:00:00.000Z']
const dayOf = (dueAt: string): string => midnights.find((midnight) => midnight >= dueAt)!

interface Target {
  readonly dag: string
  readonly id: string
  readonly dueAt: string
}

/** Each route makes a due time run again, whole or from its `write` on. */
const routes: Record<string, (run: Target) => [path: string, body: object]> = {
  rerun: ({ dag, id }) => [`runs/${id}/rerun`, { from: `read_${dag}` }],
  'partial rerun': ({ dag, id }) => [`runs/${id}/rerun`, { from: `write_${dag}` }],
  replacement: ({ dag, id }) => [`dags/${dag}/runs`, { replaces: id }],
  'partial replacement': ({ dag, id }) => [
    `dags/${dag}/runs`,
    { replaces: id, reuse: id, from: [`write_${dag}`] },
  ],
  'partial run': ({ dag, id }) => [`dags/${dag}/runs`, { reuse: id, only: [`write_${dag}`] }],
  'run by hand': ({ dag, dueAt }) => [`dags/${dag}/runs`, { due_at: dueAt }],
  draft: ({ dag, dueAt }) => [`dags/${dag}/runs`, { due_at: dueAt, draft: true }],
  backfill: ({ dag, dueAt }) => [`dags/${dag}/backfill`, { from: dueAt, to: dueAt, reprocess: 'all' }],
  'partial backfill': ({ dag, dueAt }) => [
    `dags/${dag}/backfill`,
    { from: dueAt, to: dueAt, reprocess: 'all', operators: { only: [`write_${dag}`] } },
  ],
}

/** A run is stopped between its read and its write while the next step happens, or ends badly there or after its write. */
const turns = ['plain', 'plain', 'plain', 'slow', 'slow', 'fails late', 'fails early', 'cancelled'] as const

export interface Step {
  /** The place of the DAG in the chain. */
  readonly level: number
  readonly route: string
  readonly turn?: (typeof turns)[number]
}

/** Plays these steps, or drawn ones. */
export const checkCorrections = (site: FollowerSite, seed: number, steps?: readonly Step[]): Promise<void> =>
  new CorrectionLedger(site, seed).check(steps)

class CorrectionLedger {
  readonly #site: FollowerSite
  readonly #draws: Draws
  readonly #chain: readonly string[]
  /** For each DAG, the value of each due time. */
  readonly #tables: Map<string, number>[]
  readonly #history: string[] = []
  /** A follower may be listed only for a day on which something has run again upstream of it. */
  readonly #mayBeListed = new Set<string>()
  /** What the next write of a DAG and due time does. */
  readonly #turns = new Map<string, { turn: Step['turn']; arrive(runId: string): void; go: Promise<void> }>()
  #writes = 0

  constructor(site: FollowerSite, seed: number) {
    this.#site = site
    this.#draws = drawsOf(seed)
    this.#chain = ['hours', 'days', 'third', 'fourth'].map((name) => `${name}_${seed}`)
    this.#tables = this.#chain.map(() => new Map())
  }

  async check(given?: readonly Step[]): Promise<void> {
    const site = this.#site
    site.time.now = Date.parse(midnights[0]!) + 300_000
    await this.#publish()
    try {
      site.time.now = Date.parse(midnights.at(-1)!) + 300_000
      await site.settle()
      expect(await this.#list(), this.#explain('runs are listed before any correction')).toEqual([])
      await this.#play(given ?? this.#drawSteps(), given === undefined ? undefined : midnights[2])
      await site.settle()
      const listed = await this.#list()
      const silent = this.#findWrong().filter((each) => !listed.includes(each))
      expect(silent, this.#explain('tables are wrong in silence')).toEqual([])
      const untouched = listed.filter((each) => !this.#mayBeListed.has(each))
      expect(untouched, this.#explain('runs are listed without a cause')).toEqual([])
      await this.#repair(listed)
    } finally {
      for (const name of this.#chain) await site.call('PATCH', `schedules/${name}`, { enabled: false })
    }
  }

  async #repair(listed: readonly string[]): Promise<void> {
    const site = this.#site
    const writesBefore = this.#writes
    const plan = await site.call('POST', 'repairs', { dry_run: true })
    expect(plan.items.map(({ dag_name: dag, due_at: dueAt }) => `${dag} ${dueAt}`).toSorted()).toEqual(listed)
    await site.call('POST', 'repairs', {})
    if (this.#draws.unit() < 0.3) await site.restart()
    // A request that is sent again must find nothing left to do.
    await site.call('POST', 'repairs', {})
    await site.settle()
    expect(this.#findWrong(), this.#explain('tables are wrong after the repair')).toEqual([])
    expect(await this.#list(), this.#explain('runs are listed after the repair')).toEqual([])
    expect(this.#writes - writesBefore, this.#explain('other runs were repeated')).toBe(listed.length)
  }

  #drawSteps(): Step[] {
    const draws = this.#draws
    return Array.from({ length: draws.integer(2, 6) }, () => ({
      level: draws.oneOf([0, 0, 0, 1, 1, 2, 3]),
      route: draws.oneOf(Object.keys(routes)),
      turn: draws.oneOf(turns),
    }))
  }

  /** Nothing waits between two steps, unless the draws say so. */
  async #play(steps: readonly Step[], onlyDay?: string): Promise<void> {
    const site = this.#site
    const slow: (() => void)[] = []
    for (const { level, route, turn = 'plain' } of steps) {
      const dag = this.#chain[level]!
      const day = onlyDay ?? this.#draws.oneOf([midnights[1]!, midnights[2]!, midnights[2]!])
      const heads = await Promise.all((await site.listRuns(dag)).map(({ id }) => site.store.findRunHead(id)))
      const runs = heads.filter((run) => run!.state === 'succeeded' && dayOf(run!.context!.due_at) === day)
      if (runs.length === 0) continue
      const { id, context } = this.#draws.oneOf(runs)!
      const key = `${dag} ${context!.due_at}`
      const [arrival, release] = [defer<string>(), defer<void>()]
      this.#turns.set(key, { turn, arrive: arrival.resolve, go: release.promise })
      const answer = await site
        .call('POST', ...routes[route]!({ dag, id, dueAt: context!.due_at }))
        .catch((error: Error) => {
          // Drawn steps may name a run that cannot be repeated now, such as a draft.
          if (onlyDay !== undefined || !/: 4\d\d /.test(error.message)) throw error
        })
      const hasStarted = answer !== undefined && answer.items?.[0]?.action !== 'keep'
      this.#history.push(`${route} of ${key}: ${hasStarted ? turn : 'nothing started'}`)
      if (!hasStarted) {
        this.#turns.delete(key)
        release.resolve()
        continue
      }
      for (const follower of this.#chain.slice(level + 1)) this.#mayBeListed.add(`${follower} ${day}`)
      // A backfill may be waiting for a slow run of its source.
      if (route.includes('backfill')) for (const go of slow.splice(0)) go()
      const runId = await arrival.promise
      if (turn === 'cancelled') await site.call('POST', `runs/${runId}/cancel`, {})
      if (turn !== 'slow') release.resolve()
      if (onlyDay === undefined && this.#draws.unit() < 0.15) await site.restart()
      // A backfill that waited for a failing run would be held until somebody fixed that.
      if (turn !== 'slow' && (onlyDay !== undefined || turn !== 'plain' || this.#draws.unit() < 0.5))
        await until(async () => expect((await site.store.findRunHead(runId))?.finishedAt).not.toBeNull())
      if (turn === 'slow') slow.push(release.resolve)
      else for (const go of slow.splice(0)) go()
    }
    for (const go of slow) go()
  }

  async #publish(): Promise<void> {
    const site = this.#site
    const draws = this.#draws
    const work = { algo_name: 'sql', retries: 0, params: { query: 'SELECT ${{ run.interval_start }}' } }
    const onEvents = (dag: string) => ({ after: [{ dag, backfills: draws.unit() < 0.3 }] })
    const daily = (dag: string) => ({ ...inBerlin('@daily'), after: [{ dag }] })
    const [hours, days, third] = this.#chain as string[]
    const schedules = [
      inBerlin('0 */12 * * *'),
      daily(hours!),
      onEvents(days!),
      draws.oneOf([daily, onEvents])(third!),
    ]
    for (const [level, name] of this.#chain.entries()) {
      site.scripts.set(`read_${name}`, async ({ runId }) => {
        const { interval_start: start, due_at: end } = (await site.store.findRunHead(runId))!.context!
        const sum = sumOf(this.#tables[level - 1] ?? new Map(), start, end)
        return { status: 'succeeded', result: { outputs: {}, metrics: { sum }, compat: [] } }
      })
      site.scripts.set(`write_${name}`, ({ runId }) => this.#write(level, runId))
      const schedule = { ...schedules[level], overlap: draws.oneOf(['allow', 'queue']) }
      this.#history.push(`${name}: ${JSON.stringify(schedule)}`)
      const operators = { [`read_${name}`]: work, [`write_${name}`]: { ...work, depends_on: `read_${name}` } }
      const document = { name, schedule, parameters: {}, dag: { operator_details: operators } }
      await site.call('POST', 'dags', JSON.stringify(document))
    }
  }

  /** Each write of the first DAG loads other data. The others write what their run has read, however long ago. */
  async #write(level: number, runId: string) {
    const { head, tasks } = (await this.#site.store.findRun(runId))!
    const dueAt = head.context!.due_at
    const key = `${this.#chain[level]} ${dueAt}`
    const planned = this.#turns.get(key)
    this.#turns.delete(key)
    planned?.arrive(runId)
    await planned?.go
    if (planned?.turn === 'fails early' || planned?.turn === 'cancelled') return failed(false)
    this.#writes += 1
    this.#tables[level]!.set(
      dueAt,
      level === 0 ? this.#writes ** 3 : Number(tasks[0]!.result!.metrics['sum']),
    )
    return planned?.turn === 'fails late' ? failed(false) : succeeded()
  }

  #findWrong(): string[] {
    return midnights.slice(1).flatMap((day, index) => {
      const right = sumOf(this.#tables[0]!, midnights[index]!, day)
      return this.#chain.flatMap((dag, level) =>
        level === 0 || this.#tables[level]!.get(day) === right ? [] : `${dag} ${day}`,
      )
    })
  }

  async #list(): Promise<string[]> {
    const { items } = await this.#site.call('GET', 'attention')
    return items
      .filter(({ kind, subject }) => kind === 'stale_runs' && this.#chain.includes(subject))
      .flatMap(({ subject, intervals }) =>
        midnights
          .filter((day) => intervals.some(({ start, end }) => start < day && day <= end))
          .map((day) => `${subject} ${day}`),
      )
      .toSorted()
  }

  #explain(fault: string): string {
    return [`${fault}, after:`, ...this.#history].join('\n')
  }
}

const sumOf = (table: Map<string, number>, start: string, end: string): number =>
  [...table].reduce((sum, [dueAt, value]) => sum + (start < dueAt && dueAt <= end ? value : 0), 0)

export function defer<T>() {
  let resolve!: (value: T) => void
  return { promise: new Promise<T>((done) => (resolve = done)), resolve }
}
