import { createPgStores } from '@celeriac/store'
import type { RunContext, Store } from '@celeriac/core'
import { newId } from '@celeriac/runtime'
import { BeatHarness, passUntilIdle } from '../../../../packages/workflows/test/beat/beat-harness.ts'
import { startApi, type Answer, type Harness } from '../api/api-harness.ts'

/** Times are written as `DDThh:mm`, in January 2024. */
export const instant = (time: string): string => `2024-01-${time}:00.000Z`
const short = (text: string): string => text.slice(8, 16)
export const spanOf = (times: { interval_start: string; due_at: string }): string =>
  `${short(times.interval_start)} ${short(times.due_at)}`

export const reader = { task: 'load', args: ['${{ run.interval_start }}', '${{ run.interval_end }}'] }

/** The API and a beat on PostgreSQL, with a clock that the test sets. No engine runs, so the test ends the runs. */
export class Timeline {
  #now = 0
  beats!: BeatHarness
  #api!: Harness
  #stores!: ReturnType<typeof createPgStores>
  #beat!: Awaited<ReturnType<BeatHarness['beat']>>

  async start(): Promise<void> {
    this.beats = await BeatHarness.create()
    this.#stores = createPgStores({ url: this.beats.database.url })
    const { store: real, attentionStore } = this.#stores
    await real.start()
    const store: Store = {
      ...real,
      readClock: async () => this.#now,
      listDueSchedules: async (query) => {
        const { schedules } = await real.listDueSchedules(query)
        const due = schedules.filter(({ nextDueAt }) => nextDueAt! <= this.#now)
        return { now: this.#now, schedules: due, nextDueAt: null }
      },
    }
    this.#api = await startApi({ store, attentionStore })
    this.#beat = await this.beats.beat({ store })
  }

  async stop(): Promise<void> {
    await this.#api?.close()
    await this.#stores?.store.stop()
    await this.beats?.close()
  }

  /** Removes the schedules of the last test, and registers a DAG at noon on the first day. */
  async begin(schedule: object | null, operator: object = reader): Promise<string> {
    await this.beats.database.sql('delete from schedules')
    this.#now = Date.parse(instant('01T12:00'))
    const name = `load-${newId()}`
    await this.publish(name, schedule, operator)
    return name
  }

  async publish(name: string, schedule: object | null, operator: object = reader, top: object = {}) {
    const document = {
      name,
      parameters: {},
      ...(schedule && { schedule }),
      ...top,
      dag: { operator_details: { operator } },
    }
    const { status, body } = await this.call('POST', 'dags', { source: JSON.stringify(document) })
    if (status >= 300) throw new Error(JSON.stringify(body))
    return body
  }

  /** Goes to each of the times in turn, and fires what is due there. */
  async visit(...times: string[]): Promise<void> {
    for (const time of times) {
      this.#now = Date.parse(instant(time))
      await passUntilIdle(this.#beat)
    }
  }

  call(method: string, path: string, body?: object, headers: Record<string, string> = {}): Promise<Answer> {
    const sent = body && { body: JSON.stringify(body), type: 'application/json' }
    return this.#api.call(method, `/api/v1/${path}`, { ...sent, headers })
  }

  /** The DAG's runs, by due time. */
  runs(dag: string): Promise<{ id: string; state: string; context: RunContext }[]> {
    return this.beats.database.sql(
      `select r.id, state, context from runs r join dags d on d.id = dag_id where d.name = $1
       order by context ->> 'due_at', r.created_at`,
      [dag],
    )
  }

  async spans(dag: string): Promise<string[]> {
    return (await this.runs(dag)).map(({ context }) => spanOf(context))
  }

  /** Ends the open runs of the DAG, or one of them. */
  async end(dag: string, state: string, id: string | null = null): Promise<void> {
    await this.beats.database.sql(
      `update runs set state = $2, started_at = now(), finished_at = now()
       where dag_id = (select id from dags where name = $1) and state = 'queued' and id = coalesce($3, id)`,
      [dag, state, id],
    )
  }

  async attention(name: string, kind = 'missing_intervals') {
    const { items } = (await this.call('GET', 'attention')).body
    return items.find(
      (item: { kind: string; subject: string }) => item.kind === kind && item.subject === name,
    )
  }

  /** Returns the action and the interval of each item. */
  async backfill(dag: string, body: object): Promise<string[]> {
    const answer = await this.call('POST', `dags/${dag}/backfill`, body)
    if (answer.status !== 200) throw new Error(JSON.stringify(answer.body))
    return answer.body.items.map(
      (item: { action: string; interval_start: string; due_at: string }) => `${item.action} ${spanOf(item)}`,
    )
  }
}
