/**
 * Two sources load a row for every ten minutes, and a follower reports on them, while seeded mishaps happen to the sources.
 * The oracle only counts rows and reads `attention`. It computes no due time or interval.
 */
import type { DagGridView } from '@celeriac/contracts'
import { failed, succeeded } from '@celeriac/testkit'
import { expect } from 'vitest'
import { drawsOf, type Draws } from '../chaos/draws.ts'
import { until } from '../support/until.ts'
import type { FollowerSite } from './follower-site.ts'

const [rowMs, hourMs] = [600_000, 3_600_000]
const iso = (at: number): string => new Date(at).toISOString()
const inBerlin = (cron: string) => ({ cron, timezone: 'Europe/Berlin' })
const hourly = { cron: '0 * * * *' }
/** Berlin's clocks change during each history, forward in one and back in the other. */
const beginnings = [Date.UTC(2024, 2, 30, 22, 5), Date.UTC(2024, 9, 26, 21, 5)]

/** A follower without times of its own takes those of its sources. Each mishap lasts `hours`. */
const rhythms = [
  { hours: 1, sources: [hourly, inBerlin('0 * * * *')], follower: {} },
  { hours: 2, sources: [hourly, { cron: '0 */2 * * *' }], follower: inBerlin('0 */3 * * *') },
  { hours: 9, sources: [hourly, inBerlin('0 */6 * * *')], follower: inBerlin('@daily') },
  { hours: 72, sources: [inBerlin('@daily'), { cron: '@daily' }], follower: inBerlin('0 0 * * MON') },
  {
    hours: 2,
    sources: [{ every: '70m' }, hourly],
    follower: { cron: '0 */2 * * *', timezone: 'Asia/Kolkata' },
  },
]

/** Plays the history of one seed. By default it has each mishap once, in a drawn order. */
export const checkFollowers = (
  site: FollowerSite,
  seed: number,
  mishaps?: readonly string[],
): Promise<void> => new FollowerLedger(site, seed).check(mishaps)

function listRows(start: string, end: string): string[] {
  const [first, next] = [Math.ceil(Date.parse(start) / rowMs), Math.ceil(Date.parse(end) / rowMs)]
  return Array.from({ length: next - first }, (_, index) => iso((first + index) * rowMs))
}

class FollowerLedger {
  readonly #site: FollowerSite
  readonly #draws: Draws
  readonly #rhythm: (typeof rhythms)[number]
  readonly #sources: readonly string[]
  readonly #follower: string
  readonly #history: string[] = []
  /** Each entry is a source and a row. */
  readonly #loaded = new Set<string>()
  readonly #reported: string[] = []
  readonly #readTooEarly: string[] = []
  readonly #failing = new Set<string>()

  readonly #mishaps: Record<string, () => Promise<unknown>> = {
    'failure of one source': () => this.#fail(this.#sources[0]!),
    'failure of the other': () => this.#fail(this.#sources[1]!),
    rerun: () => this.#repairOne((_, id) => this.#site.call('POST', `runs/${id}/rerun`, {})),
    replacement: () =>
      this.#repairOne((dag, id) => this.#site.call('POST', `dags/${dag}/runs`, { replaces: id })),
    outage: async () => {
      this.#pass(2)
      await this.#site.restart()
    },
    pause: async () => {
      const path = `schedules/${this.#draws.oneOf(this.#sources)}`
      await this.#site.call('PATCH', path, { enabled: false })
      this.#pass()
      await this.#site.call('PATCH', path, { enabled: true })
    },
    'starved wait': () => this.#starve(),
  }

  constructor(site: FollowerSite, seed: number) {
    this.#site = site
    this.#draws = drawsOf(seed)
    this.#rhythm = rhythms[seed % rhythms.length]!
    this.#sources = [`orders_${seed}`, `returns_${seed}`]
    this.#follower = `report_${seed}`
  }

  async check(mishaps: readonly string[] = this.#shuffle(Object.keys(this.#mishaps))): Promise<void> {
    const site = this.#site
    site.time.now = this.#draws.oneOf(beginnings)
    const beginning = iso(site.time.now)
    await this.#publish()
    try {
      for (const name of mishaps) {
        this.#history.push(`${iso(site.time.now)} ${name}`)
        await this.#mishaps[name]!()
        await this.#settle()
      }
      const owed = listRows(beginning, iso(site.time.now))
      // The history goes on until the follower has reported on a later time.
      for (let step = 0; step < 9 && !this.#reported.some((row) => row > owed.at(-1)!); step += 1) {
        this.#pass()
        await this.#settle()
      }
      await this.#checkNames(owed)
      await this.#backfillNamed()
      const wrong = owed.filter((row) => this.#reported.filter((each) => each === row).length !== 1)
      expect(wrong, this.#explain('rows were not reported exactly once')).toEqual([])
      expect(await site.listItems(this.#follower)).toEqual([])
    } finally {
      for (const name of [...this.#sources, this.#follower])
        await site.call('PATCH', `schedules/${name}`, { enabled: false })
    }
  }

  /** The follower names each row that one source lacks. If both lack it, their own items may name it instead. */
  async #checkNames(owed: readonly string[]): Promise<void> {
    const items = await this.#site.listItems(this.#follower)
    for (const source of this.#sources) {
      const rowsOf = (some: typeof items): string[] =>
        some.flatMap(({ intervals = [] }) => intervals.flatMap(({ start, end }) => listRows(start, end)))
      const named = rowsOf(items.filter((item) => item.source === source))
      const own = rowsOf(await this.#site.listItems(source)).filter((row) =>
        this.#sources.every((each) => !this.#loaded.has(`${each} ${row}`)),
      )
      const isLoaded = (row: string): boolean => this.#loaded.has(`${source} ${row}`)
      const unnamed = owed.filter((row) => !isLoaded(row) && !named.includes(row) && !own.includes(row))
      expect(unnamed, this.#explain(`rows of ${source} are missing in silence`)).toEqual([])
      expect(named.filter(isLoaded), this.#explain(`loaded rows of ${source} are named`)).toEqual([])
    }
  }

  async #backfillNamed(): Promise<void> {
    const site = this.#site
    for (const name of this.#shuffle([this.#follower, ...this.#sources])) {
      const { missing, waits_for: waits } = await site.call('GET', `schedules/${name}`)
      for (const { backfill } of missing ? [missing] : (waits?.coverage ?? [])) {
        if (backfill === undefined) continue
        const { dag, ...body } = backfill
        await site.call('POST', `dags/${dag}/backfill`, body)
        await this.#settle()
      }
    }
  }

  async #publish(): Promise<void> {
    const site = this.#site
    const work = { algo_name: 'sql', retries: 0, params: { query: 'SELECT ${{ run.interval_start }}' } }
    const ready = { wait: { file: '/inbox/ready' }, timeout: '1h', on_timeout: 'skip' }
    const register = (name: string, schedule: object, operators: object) =>
      site.call(
        'POST',
        'dags',
        JSON.stringify({ name, schedule, parameters: {}, dag: { operator_details: operators } }),
      )
    const readRows = async (runId: string): Promise<string[]> => {
      const context = (await site.store.findRunHead(runId))!.context!
      return listRows(context.interval_start, context.interval_end)
    }
    for (const [index, name] of this.#sources.entries()) {
      site.scripts.set(name, async ({ runId }) => {
        if (this.#failing.delete(name)) return failed(false)
        for (const row of await readRows(runId)) this.#loaded.add(`${name} ${row}`)
        return succeeded()
      })
      await register(
        name,
        { ...this.#rhythm.sources[index], catch_up: 'all' },
        { ready, [name]: { ...work, depends_on: 'ready' } },
      )
    }
    site.scripts.set(this.#follower, async ({ runId }) => {
      const rows = await readRows(runId)
      const needed = this.#sources.flatMap((source) => rows.map((row) => `${source} ${row}`))
      this.#readTooEarly.push(...needed.filter((each) => !this.#loaded.has(each)))
      this.#reported.push(...rows)
      return succeeded()
    })
    const { follower } = this.#rhythm
    const schedule = {
      ...('cron' in follower && { ...follower, catch_up: 'all' }),
      after: this.#shuffle(this.#sources).map((dag) => ({ dag })),
      overlap: this.#draws.oneOf(['allow', 'queue']),
    }
    await register(this.#follower, schedule, { [this.#follower]: work })
  }

  /** No worker takes the polls until their timeout has passed. The file is there all the time. */
  async #starve(): Promise<void> {
    const site = this.#site
    await site.stopWorkers()
    this.#pass()
    const starved = await until(async () => {
      const open = (await site.listRuns(this.#sources[0]!)).filter(({ state }) => state === 'running')
      expect(open).not.toEqual([])
      return open[0]!.id
    })
    site.time.skewMs += 2 * hourMs
    await site.restart()
    await until(async () => expect((await site.store.findRunHead(starved))?.state).not.toBe('running'))
    await site.startWorker(`after-${site.time.skewMs}`)
  }

  async #fail(source: string): Promise<void> {
    this.#failing.add(source)
    this.#pass()
    await this.#settle()
  }

  /** Repairs any failed run of a source, which need not be its latest. */
  async #repairOne(repair: (dag: string, runId: string) => Promise<unknown>): Promise<void> {
    const source = this.#draws.oneOf(this.#sources)
    await this.#fail(source)
    const { items }: DagGridView = await this.#site.call('GET', `dags/${source}/grid?state=failed`)
    const open = items.filter((run) => run.superseded_by === undefined)
    await repair(source, this.#draws.oneOf(open).id)
  }

  #pass(steps = 1): void {
    this.#site.time.now += steps * this.#rhythm.hours * hourMs
  }

  async #settle(): Promise<void> {
    await this.#site.settle()
    expect(this.#readTooEarly, this.#explain('the follower ran before these rows were loaded')).toEqual([])
  }

  #shuffle(names: readonly string[]): string[] {
    return names
      .map((name) => ({ name, turn: this.#draws.unit() }))
      .toSorted((a, b) => a.turn - b.turn)
      .map(({ name }) => name)
  }

  #explain(fault: string): string {
    return [`${fault}, with ${JSON.stringify(this.#rhythm)} after:`, ...this.#history].join('\n')
  }
}
