import {
  AppError,
  isAppError,
  messageOf,
  type Broker,
  type Declaration,
  type QueueSpec,
} from '@celeriac/core'

/** AMQP's reply code for a queue or exchange that exists with other arguments, and for arguments that are invalid. */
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
    if (existing === undefined || existing.isUndeclared === true) await createQueue(broker, queue)
  }
  if (bindings.length > 0) await broker.declare({ bindings })
}

/** A refusal is harmless only if another program has created the queue meanwhile. */
async function createQueue(broker: Broker, queue: QueueSpec): Promise<void> {
  try {
    await broker.declare({ queues: [queue] })
  } catch (error) {
    if (!isAppError(error) || !isDeclarationConflict(error)) throw error
    if ((await broker.depths([queue.name])).length > 0) return
    throw new AppError(
      'CONFIG_INVALID',
      `the broker refuses to create the queue ${queue.name}; correct it in the option queues: ${messageOf(error.cause ?? error)}`,
      { details: { queue: queue.name }, cause: error },
    )
  }
}
