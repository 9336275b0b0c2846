import type { TaskObject } from '@celeriac/celery'
import { ControlRequests } from '@celeriac/queue'
import { z } from 'zod'
import type { EngineDeps } from '../engine-deps.ts'

/** What one worker has answered. */
export interface WorkerReport {
  /** The queues at which the broker counts it as a consumer. */
  readonly queues: readonly string[]
  /** The ids that it has received and not finished, as far as they were asked for. */
  readonly held: readonly string[]
  /** The names of the tasks that it has taken since its start. They are asked for only where plain tasks are sought. */
  readonly taken: readonly string[]
}

/** This many ids fit into a message. */
const idsPerQuestion = 5_000
/** A worker drops a question that its own clock calls expired, and that clock may be ahead. */
const expiryMarginS = 3_600

const queuesSchema = z
  .array(z.object({ name: z.string(), consuming: z.boolean().default(true) }))
  .transform((queues) => queues.filter(({ consuming }) => consuming).map(({ name }) => name))
const heldSchema = z.record(z.string(), z.array(z.unknown())).transform((tasks) => Object.keys(tasks))
const scheduledSchema = z.array(
  z.object({ request: z.object({ id: z.string() }) }).transform(({ request }) => request.id),
)
const takenSchema = z
  .object({ total: z.record(z.string(), z.number()) })
  .transform(({ total }) => Object.keys(total))

/** Asks all workers what they hold, by Celery's remote control, which stock workers and those of every release answer. */
export class RollCall {
  readonly #requests: ControlRequests
  readonly #timeoutS: number

  constructor(deps: Pick<EngineDeps, 'broker' | 'topology' | 'clock' | 'logger'>, timeoutMs: number) {
    const { broker, topology, clock, logger } = deps
    this.#timeoutS = timeoutMs / 1_000
    this.#requests = new ControlRequests({
      broker: async () => broker,
      prefix: topology.prefix,
      serializer: 'json',
      clock,
      logger,
      expiryMarginS,
    })
  }

  /** Gives the reports by the names of the workers. A worker that left a question open counts as silent. */
  async take(
    attemptIds: readonly string[],
    hasPlainTasks: boolean,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, WorkerReport>> {
    const ask = async (
      method: string,
      schema: z.ZodType<string[]>,
      given: TaskObject = {},
    ): Promise<Map<string, string[] | undefined>> => {
      // Each question gets a signal of its own, because Node warns of more than ten listeners on one.
      const options = { timeout: this.#timeoutS, signal: AbortSignal.any([signal]) }
      const replies = await this.#requests.request(method, given, options)
      return new Map(Array.from(replies, ([worker, reply]) => [worker, schema.safeParse(reply).data]))
    }
    const aboutHeld = []
    for (let from = 0; from < attemptIds.length; from += idsPerQuestion)
      aboutHeld.push(ask('query_task', heldSchema, { ids: attemptIds.slice(from, from + idsPerQuestion) }))
    // Older versions of Celery leave a task that waits for its retry out of `query_task`.
    if (hasPlainTasks) aboutHeld.push(ask('scheduled', scheduledSchema))
    const [consumed, totals, ...holdings] = await Promise.all([
      ask('active_queues', queuesSchema),
      hasPlainTasks ? ask('stats', takenSchema) : null,
      ...aboutHeld,
    ])
    const reports = new Map<string, WorkerReport>()
    for (const [worker, queues] of consumed) {
      const held = holdings.map((answers) => answers.get(worker))
      const taken = totals === null ? [] : totals.get(worker)
      if (queues !== undefined && taken !== undefined && held.every((ids) => ids !== undefined))
        reports.set(worker, { queues, held: held.flat(), taken })
    }
    return reports
  }
}
