/**
 * An incremental load appends numbered rows to a table while seeded mishaps happen to it. The oracle only counts rows in that
 * table and reads `attention`. It computes no due time or interval.
 */
import type { AttentionView, FiringView, RunView, ScheduleView } from '@celeriac/contracts'
import { expect } from 'vitest'
import { drawsOf, type Draws } from '../chaos/draws.ts'
import { until } from '../support/until.ts'
import type { LedgerPlatform } from './ledger-platform.ts'

const hourMs = 3_600_000
const beginAt = Date.UTC(2024, 2, 30, 18)
const iso = (at: number): string => new Date(at).toISOString()

const hourly = { cron: '0 * * * *' }
/** Berlin's clocks go forward during each history. */
const timetables = [
  { cron: '20 * * * *' },
  { cron: '50 * * * *' },
  { cron: '0 */2 * * *', timezone: 'Europe/Berlin' },
  { cron: '0 * * * *', timezone: 'Asia/Kolkata' },
  { every: '70m' },
]
const policies = [
  { catch_up: 'last', overlap: 'skip' },
  { catch_up: 'all', catch_up_limit: 2, after: 'previous' },
  { catch_up: 'since_success', after: 'previous' },
  { catch_up: 'none', overlap: 'queue' },
  { catch_up: 'last', after: 'previous', overlap: 'skip' },
  { catch_up: 'all' },
]

/** Plays the history of one seed, and checks the table. By default it has each mishap once, in a drawn order. */
export const checkLedger = (
  platform: LedgerPlatform,
  seed: number,
  mishaps?: readonly string[],
): Promise<void> => new Ledger(platform, seed).check(mishaps)

class Ledger {
  readonly #platform: LedgerPlatform
  readonly #draws: Draws
  readonly #name: string
  readonly #policy: object
  readonly #history: string[] = []
  #timetable: object = hourly
  #version = 0

  readonly #mishaps: Record<string, () => Promise<unknown>> = {
    outage: () => this.#pass(this.#draws.integer(3, 4) * hourMs),
    'changed times': () => this.#changeTimes(),
    'changed times and a backfill': () => this.#changeTimes().then(() => this.#backfill('none')),
    'child retry': () => this.#fail(1, '/after'),
    failure: () => this.#fail(2),
    rerun: () => this.#repair((run) => this.#call('POST', `runs/${run}/rerun`, {})),
    replacement: () =>
      this.#repair((run) => this.#call('POST', `dags/${this.#name}/runs`, { replaces: run })),
    'replacement by the newest version': () =>
      this.#repair(async (run) => {
        await this.#publish()
        await this.#call('POST', 'run-changes', { action: 'rerun', runs: [run], newest: true })
      }),
    'backfill of failures': () => this.#repair(() => this.#backfill('failed')),
    'slow run': async () => {
      let open = (): void => undefined
      this.#platform.gate = new Promise((resolve) => (open = resolve))
      await this.#reachDueTime()
      await this.#reachDueTime()
      open()
    },
    pause: async () => {
      await this.#call('PATCH', `schedules/${this.#name}`, { enabled: false })
      this.#platform.now += 2 * hourMs
      await this.#call('PATCH', `schedules/${this.#name}`, { enabled: true })
    },
  }

  constructor(platform: LedgerPlatform, seed: number) {
    this.#platform = platform
    this.#draws = drawsOf(seed)
    this.#name = `ledger_${seed}`
    this.#policy = policies[seed % policies.length]!
  }

  async check(mishaps = this.#shuffleMishaps()): Promise<void> {
    await this.#begin()
    for (const name of mishaps) {
      this.#history.push(`${iso(this.#platform.now)} ${name}`)
      await this.#mishaps[name]!()
      await this.#settle()
      expect(await this.#findRows('> 1'), this.#explain('rows are there twice')).toEqual([])
    }
    // The history ends on a due time, so every earlier row is owed.
    await this.#reachDueTime()
    await this.#settle()
    expect(await this.#findUnnamedRows(), this.#explain('rows are missing in silence')).toEqual([])
    for (let round = 0; round < 5; round += 1) {
      const { backfill } = (await this.#findItem('missing_intervals')) ?? {}
      if (backfill === undefined) break
      const { dag, ...body } = backfill
      await this.#call('POST', `dags/${dag}/backfill`, body)
      await this.#settle()
    }
    expect(await this.#findRows('<> 1'), this.#explain('the named backfill left wrong counts')).toEqual([])
    expect(await this.#listItems()).toEqual([])
    await this.#call('PATCH', `schedules/${this.#name}`, { enabled: false })
  }

  #shuffleMishaps(): readonly string[] {
    return Object.keys(this.#mishaps)
      .map((name) => ({ name, turn: this.#draws.unit() }))
      .toSorted((a, b) => a.turn - b.turn)
      .map(({ name }) => name)
  }

  /** There is a row every ten minutes, so many fall exactly on the end of an interval. */
  async #begin(): Promise<void> {
    const name = this.#name
    await this.#platform.warehouse.query(`
      CREATE TABLE ${name}_source AS
      SELECT n, timestamptz '${iso(beginAt)}' + n * interval '10 minutes' AS at FROM generate_series(0, 1000) n`)
    await this.#platform.warehouse.query(`CREATE TABLE ${name} (n int)`)
    const call = (path: string) => ({ http: { connection: 'gate', method: 'POST', path }, retries: 0 })
    const query = `SELECT n FROM ${name}_source WHERE at >= \${{ run.interval_start }} AND at < \${{ run.interval_end }}`
    await this.#register({
      name: `${name}_copy`,
      dag: {
        operator_rels: { read: ['append'] },
        operator_details: {
          before: call('/before'),
          read: { algo_name: 'read_sql', depends_on: 'before', params: { connection: 'warehouse', query } },
          append: { algo_name: 'write_sql', params: { connection: 'warehouse', table: name } },
          after: { ...call('/after'), depends_on: 'append' },
        },
      },
    })
    this.#platform.now = beginAt + hourMs / 2
    await this.#publish()
    await this.#reachDueTime()
    await this.#settle()
  }

  /** Each call makes a new version. */
  #publish(): Promise<unknown> {
    this.#version += 1
    const copy = { run: `${this.#name}_copy`, retries: { max: 1, backoff: `${this.#version}ms` } }
    const schedule = { ...this.#timetable, ...this.#policy }
    return this.#register({ name: this.#name, schedule, dag: { operator_details: { copy } } })
  }

  #register(document: object): Promise<unknown> {
    return this.#platform.api.json('POST', '/api/v1/dags', JSON.stringify(document), 'application/yaml')
  }

  async #changeTimes(): Promise<void> {
    this.#platform.now += this.#draws.integer(1, 9) * 60_000
    this.#timetable = this.#draws.oneOf(timetables.filter((each) => each !== this.#timetable))
    this.#history.push(JSON.stringify(this.#timetable))
    await this.#publish()
  }

  #backfill(reprocess: string): Promise<unknown> {
    const { now } = this.#platform
    const from = iso(now - this.#draws.integer(2, 6) * hourMs)
    return this.#call('POST', `dags/${this.#name}/backfill`, { from, to: iso(now), reprocess })
  }

  /** The child is tried twice, so two failures fail the run. */
  async #fail(times: number, place = this.#draws.oneOf(['/before', '/after'])): Promise<void> {
    this.#history.push(`${times} × ${place}`)
    this.#platform.failures.set(place, times)
    await this.#reachDueTime()
    await this.#settle()
    this.#platform.failures.clear()
  }

  /** Repairs the failed run that `attention` names, after causing one if there is none. */
  async #repair(repair: (runId: string) => Promise<unknown>): Promise<void> {
    if ((await this.#findItem('failed_runs')) === undefined) await this.#fail(2)
    const runId = (await this.#findItem('failed_runs'))?.run_id
    if (runId !== undefined) await repair(runId)
  }

  async #reachDueTime(): Promise<void> {
    const { next_due_at: dueAt } = await this.#call<ScheduleView>('GET', `schedules/${this.#name}`)
    await this.#pass(Date.parse(dueAt!) - this.#platform.now)
  }

  /** No scheduler sees the time in between, just as in an outage. */
  async #pass(ms: number): Promise<void> {
    this.#platform.now += ms
    await this.#until(async () => {
      const { next_due_at: dueAt } = await this.#call<ScheduleView>('GET', `schedules/${this.#name}`)
      expect(Date.parse(dueAt!)).toBeGreaterThan(this.#platform.now)
    })
  }

  /** Waits until nothing moves without a person: whatever is still open waits for a failed run. */
  async #settle(): Promise<void> {
    const look = async (): Promise<string> => {
      const isHeld = (await this.#findItem('held_schedule')) !== undefined
      if (!isHeld) expect(await this.#listWaitingFirings()).toEqual([])
      const runs = await this.#listRuns()
      for (const { id, state } of runs) {
        if (state === 'succeeded' || state === 'failed') continue
        expect(JSON.stringify(await this.#call('GET', `runs/${id}/explain`))).toContain(
          'run_waits_for_previous',
        )
      }
      return JSON.stringify([isHeld, runs.map(({ id, state }) => [id, state])])
    }
    await this.#until(async () => expect(await look()).toBe(await look()))
  }

  /** Missing rows that lie in no named interval, and that nothing is waiting to load once a named one is filled. */
  async #findUnnamedRows(): Promise<string[]> {
    const named = (await this.#findItem('missing_intervals'))?.intervals ?? []
    const queued = (await this.#listRuns()).flatMap((run) => (run.state === 'queued' ? [run.context!] : []))
    const waiting = (await this.#listWaitingFirings()).map((each) => ({ ...each, interval_end: each.due_at }))
    const pending = named.length === 0 ? [] : [...queued, ...waiting]
    const intervals = [
      ...named,
      ...pending.map(({ interval_start: start, interval_end: end }) => ({ start: start ?? end, end })),
    ]
    return (await this.#findRows('= 0')).filter(
      (at) => !intervals.some(({ start, end }) => start <= at && at < end),
    )
  }

  /** The times of the source rows before now whose count in the table meets the condition. */
  async #findRows(count: string): Promise<string[]> {
    const rows = await this.#platform.warehouse.query(`
      SELECT date_part('epoch', at) FROM ${this.#name}_source s
      WHERE at < '${iso(this.#platform.now)}' AND (SELECT count(*) FROM ${this.#name} t WHERE t.n = s.n) ${count}
      ORDER BY at`)
    return rows.map(([seconds]) => iso(Number(seconds) * 1_000))
  }

  async #listRuns(): Promise<RunView[]> {
    return (await this.#call<{ items: RunView[] }>('GET', `runs?dag=${this.#name}&limit=200`)).items
  }

  async #listWaitingFirings(): Promise<FiringView[]> {
    const { items } = await this.#call<{ items: FiringView[] }>(
      'GET',
      `schedules/${this.#name}/firings?limit=200`,
    )
    return items.filter(({ state }) => state === 'waiting')
  }

  async #listItems(): Promise<AttentionView['items']> {
    const { items, unknown } = await this.#call<AttentionView>('GET', 'attention')
    expect(unknown).toEqual([])
    return items.filter(({ subject }) => subject === this.#name)
  }

  async #findItem(kind: string): Promise<AttentionView['items'][number] | undefined> {
    return (await this.#listItems()).find((item) => item.kind === kind)
  }

  #call<T>(method: string, path: string, body?: object): Promise<T> {
    const { url, token } = this.#platform.api
    const headers = {
      authorization: `Bearer ${token}`,
      'content-type': 'application/json',
    }
    return fetch(`${url}/api/v1/${path}`, {
      method,
      headers,
      ...(body && { body: JSON.stringify(body) }),
    }).then(async (response) => {
      if (!response.ok) throw new Error(this.#explain(`${method} ${path}: ${await response.text()}`))
      return (await response.json()) as T
    })
  }

  #until(check: () => Promise<unknown>): Promise<unknown> {
    return until(check, { timeoutMs: 120_000 }).catch((cause: unknown) => {
      throw new Error(this.#explain('the load did not come to rest'), { cause })
    })
  }

  #explain(fault: string): string {
    return [`${fault}, with ${JSON.stringify(this.#policy)} after:`, ...this.#history].join('\n')
  }
}
