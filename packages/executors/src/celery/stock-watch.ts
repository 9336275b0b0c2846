import type { Broker } from '@celeriac/core'
import { ControlClient } from '@celeriac/queue'
import { Loop, systemClock as clock, type Logger } from '@celeriac/runtime'

const everyMs = 300_000
/** Celery answers from its main loop, which may be busy. */
const timeout = 3

/** Warns while a worker of Celery consumes one of these queues. Returns the function that stops the watch. */
export function watchStockWorkers(
  queues: readonly string[],
  broker: Broker,
  prefix: string,
  logger: Logger,
): () => void {
  const control = new ControlClient({ broker: async () => broker, prefix, clock, logger })
  const loop = new Loop()
  const check = async (): Promise<void> => {
    const options = { timeout, signal: loop.signal }
    const stats = [...(await control.inspect.stats(options))]
    const destination = stats.flatMap(([name, { pool }]) => (pool?.implementation === 'celeriac' ? [] : name))
    if (destination.length === 0) return
    for (const [worker, consumed] of await control.inspect.activeQueues({ ...options, destination }))
      for (const { name } of consumed.filter((each) => queues.includes(each.name)))
        logger.warn(
          `Celery's worker ${worker} consumes ${name} and ignores the limits of its tasks; stop it, or route them to another queue`,
        )
  }
  if (queues.length > 0)
    loop.start(clock, 0, async () => {
      await check().catch((err: unknown) => logger.debug({ err }, "Celery's workers were not looked for"))
      await control.stop().catch(() => undefined)
      return everyMs
    })
  return () => void loop.stop()
}
