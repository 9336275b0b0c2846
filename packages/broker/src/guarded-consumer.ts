import type { ConsumeOptions } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'

/** Wraps the callbacks of a consumer, because a defect in one of them must not end the adapter that calls it. */
export function guardedConsumer(options: ConsumeOptions, logger: Logger | undefined): ConsumeOptions {
  const { queue, whenFiled } = options
  const onFailed = (err: unknown): void => logger?.error({ err, queue }, 'consumer failed to file a batch')
  return {
    ...options,
    ...(whenFiled && {
      whenFiled() {
        try {
          return whenFiled()?.catch(onFailed)
        } catch (err) {
          onFailed(err)
          return undefined
        }
      },
    }),
    onDelivery(delivery) {
      try {
        options.onDelivery(delivery)
      } catch (err) {
        logger?.error({ err, queue }, 'consumer threw; its message stays unacked')
      }
    },
    onState(state) {
      try {
        options.onState?.(state)
      } catch (err) {
        logger?.error({ err, queue, state }, 'listener of the consumer state threw')
      }
    },
  }
}
