/** The application of the history benchmark: called by the driver, run by `celeriac worker --import`. */
import { Celeriac } from '@celeriac/tasks'
import { z } from 'zod'

const placeSchema = z.object({
  amqpUrl: z.string(),
  prefix: z.string(),
  /** Names the no-op task, so that each measurement has its own rows in the history. */
  name: z.string(),
  history: z.union([z.literal(false), z.object({ sample: z.literal('all') }), z.strictObject({})]),
})
export type HistoryPlace = z.output<typeof placeSchema>

export const queueOf = ({ prefix, name }: Pick<HistoryPlace, 'prefix' | 'name'>): string => prefix + name

export function historyApp({ amqpUrl, prefix, name, history }: HistoryPlace) {
  const options = { broker: amqpUrl, backend: 'rpc://', prefix, history, delayQueueType: 'classic' } as const
  const application = new Celeriac({ ...options, defaultQueue: queueOf({ prefix, name }) })
  return {
    application,
    noop: application.task(name, z.tuple([]), () => null, { ignoreResult: true }),
    /** Answers with the CPU time that the worker has used, in microseconds. */
    marker: application.task('bench.marker', z.tuple([]), () => {
      const { user, system } = process.cpuUsage()
      return user + system
    }),
  }
}

// oxlint-disable-next-line node/no-process-env -- the configuration of this program
const place = process.env['BENCH_HISTORY_PLACE']
/** Null in the driver, which makes its own. */
export const app = place === undefined ? null : historyApp(placeSchema.parse(JSON.parse(place))).application
