/** Only workers know how a task is declared, so the scheduler asks them. */
import type { DeclaredScheduleView } from '@celeriac/contracts'
import type { Fleet } from '@celeriac/fleet'
import { z } from 'zod'

interface Declaration {
  readonly task: string
  readonly when: string | undefined
  /** Workers of 0.5.0 do not tell. */
  readonly isSensitive: boolean | undefined
  /** The encoded names that the task redacts, in lower case. `*` stands for a positional argument. */
  readonly redact: readonly string[]
  /** The queues of the worker. */
  readonly queues: readonly string[]
}

const freshMs = 30_000
const linePattern = /^(.*) \[(?:sensitive=(True|False))? ?(?:redact=(\S+?))? ?(?:schedule=(.+))?\]$/

export class DeclaredTasks {
  readonly #fleet: Fleet
  #answers = { key: '', at: 0, declarations: Promise.resolve<readonly Declaration[]>([]) }

  constructor(fleet: Fleet) {
    this.#fleet = fleet
  }

  /** During a deploy, a task can be listed with both its old and its new schedule. */
  async listSchedules(hiddenQueues: readonly string[] = []): Promise<DeclaredScheduleView[]> {
    const shown = (await this.#read()).filter(
      ({ queues }) => !queues.some((each) => hiddenQueues.includes(each)),
    )
    const schedules = new Map(
      shown.flatMap(({ task, when }) => (when ? [[`${task} ${when}`, { task, when }]] : [])),
    )
    return [...schedules.values()].toSorted((a, b) => a.task.localeCompare(b.task))
  }

  /** If no live worker tells, the history shows whether a worker has hidden the arguments of a recent call. */
  async isSensitive(name: string): Promise<boolean> {
    const said = (await this.#read()).flatMap(({ task, isSensitive }) =>
      task === name ? (isSensitive ?? []) : [],
    )
    if (said.length > 0) return said.includes(true)
    const page = await this.#fleet.deps.history?.listCalls({
      name,
      states: ['succeeded', 'failed'],
      limit: 1,
    })
    return page?.items[0]?.args === '(...)'
  }

  /** Tells whether these arguments hold a value that a live worker redacts. */
  async isRedacted(name: string, args: readonly unknown[], kwargs: unknown): Promise<boolean> {
    const names = new Set((await this.#read()).flatMap(({ task, redact }) => (task === name ? redact : [])))
    const holds = (value: unknown): boolean =>
      typeof value === 'object' &&
      value !== null &&
      Object.entries(value).some(
        ([key, each]) =>
          names.has(encodeURIComponent(key.toLowerCase().replaceAll(/\p{Cs}/gu, ''))) || holds(each),
      )
    return names.size > 0 && ((names.has('*') && args.length > 0) || holds([args, kwargs]))
  }

  /** Asks again when the answers are old, or a worker has come or gone. Python workers declare neither. */
  #read(): Promise<readonly Declaration[]> {
    const { survey, control, broker } = this.#fleet.taskSite
    const workers = survey
      .listKnown()
      .filter(({ alive, software }) => alive && software?.startsWith('celeriac'))
    const [key, at] = [workers.map(({ name, pid }) => `${name} ${pid}`).join(), this.#fleet.deps.clock.now()]
    if (key === this.#answers.key && at - this.#answers.at < freshMs) return this.#answers.declarations
    if (workers.length === 0 || broker.state !== 'open') return Promise.resolve([])
    const destination = workers.map(({ name }) => name)
    const asked = control.request(
      'registered',
      { taskinfoitems: ['sensitive', 'redact', 'schedule'] },
      { destination },
    )
    const declarations = asked.then(
      (replies) =>
        workers.flatMap(({ name, queues }) =>
          (z.array(z.string()).safeParse(replies.get(name)).data ?? []).map((line): Declaration => {
            const [, task = line, sensitive, redact, when] = linePattern.exec(line) ?? []
            return {
              task,
              when,
              isSensitive: sensitive === undefined ? undefined : sensitive === 'True',
              redact: redact?.split(',') ?? [],
              queues,
            }
          }),
        ),
      () => [],
    )
    this.#answers = { key, at, declarations }
    return declarations
  }
}
