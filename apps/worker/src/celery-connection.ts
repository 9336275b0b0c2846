/** Applies a Celery application's `broker_heartbeat` and `broker_connection_*` settings. */
import type { BrokerOptions } from '@celeriac/broker'
import type { Broker } from '@celeriac/core'
import type { CeleryTasks } from '@celeriac/executors/celery'
import type { Logger } from '@celeriac/runtime'

type Delivery = CeleryTasks['delivery']

/** A connection that is back within this time was not lost for long enough to stop the worker. */
const shortestOutageS = 5
/** A timer cannot be longer. */
const longestOutageS = 2_000_000

/** RabbitMQ waits for the worker as long as it would for Celery's. The worker still notices a dead broker after `probeS`. */
export function connectLikeCelery(
  delivery: Delivery,
  probeS: number,
  overridesHeartbeat: boolean,
): Pick<BrokerOptions, 'heartbeatS' | 'patientHeartbeatS' | 'toleratesPauses' | 'startWaitMs'> {
  const heartbeatS = Math.min(Math.ceil(delivery.broker_heartbeat), 65_535)
  const common = { toleratesPauses: true, startWaitMs: (delivery.start_wait ?? Infinity) * 1_000 }
  if (overridesHeartbeat) return { ...common, heartbeatS: probeS }
  return { ...common, heartbeatS: Math.min(probeS, heartbeatS), patientHeartbeatS: heartbeatS }
}

/** Calls `giveUp` when the broker has been unreachable for longer than the application retries. Returns the end of the watch. */
export function watchOutages(
  broker: Broker,
  delivery: Delivery,
  logger: Logger,
  giveUp: () => void,
): () => void {
  const waitS = Math.max(shortestOutageS, delivery.reconnect_wait ?? Infinity)
  if (waitS > longestOutageS) return () => {}
  let timer: NodeJS.Timeout | undefined
  const onTimeout = (): void => {
    logger.error(
      'the broker is unreachable, so the worker stops; broker_connection_retry and broker_connection_max_retries say how long it waits',
    )
    giveUp()
  }
  const stopListening = broker.onState((state) => {
    clearTimeout(timer)
    if (state === 'connecting') timer = setTimeout(onTimeout, waitS * 1_000)
  })
  return () => {
    clearTimeout(timer)
    stopListening()
  }
}
