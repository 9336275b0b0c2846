import { isAppError, type Broker, type Declaration } from '@celeriac/core'

/** AMQP's reply code for a queue or exchange that exists with other arguments. */
const preconditionFailed = 406

export const isDeclarationConflict = (error: unknown): boolean =>
  isAppError(error) && error.details['reply_code'] === preconditionFailed

const ignoreConflict = (declaring: Promise<void>): Promise<void> =>
  declaring.catch((error: unknown) => {
    if (!isDeclarationConflict(error)) throw error
  })

/** Declares queues and exchanges that are shared with other programs. Those that exist are used as they are. */
export async function declareMissing(broker: Broker, declaration: Declaration): Promise<void> {
  const { exchanges = [], queues = [], bindings = [] } = declaration
  for (const exchange of exchanges) await ignoreConflict(broker.declare({ exchanges: [exchange] }))
  for (const queue of queues) {
    const [existing] = await broker.depths([queue.name])
    if (existing === undefined || existing.isUndeclared === true)
      await ignoreConflict(broker.declare({ queues: [queue] }))
  }
  if (bindings.length > 0) await broker.declare({ bindings })
}
