import type { Broker, BrokerState } from '@celeriac/core'
import type { MetricsOf, MetricsRegistry, MetricTable } from '@celeriac/runtime'
import { forwardedOperations } from './forwarded-operations.ts'

const brokerStates = ['connecting', 'open', 'blocked', 'closed'] as const satisfies readonly BrokerState[]

/** Every user of the broker reports these metrics. A test compares them with the reference page. */
export const brokerMetricTable = {
  state: {
    type: 'gauge',
    name: 'broker_state',
    help: 'Broker links by state; each link has two connections. A service has one; `standalone` has two.',
    labels: { state: brokerStates },
  },
  reconnects: {
    type: 'counter',
    name: 'broker_reconnects_total',
    help: 'Connections to the broker that replaced a lost one.',
  },
  confirmDuration: {
    type: 'histogram',
    name: 'publish_confirm_duration_seconds',
    help: 'Time from publishing a batch of messages to its last confirm, or to its failure.',
    buckets: [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5, 10, 30],
  },
} as const satisfies MetricTable

/** Wraps a broker so that it reports its state, its reconnects and the time of its confirms. */
export function measureBroker(broker: Broker, registry: MetricsRegistry): Broker {
  const metrics = registry.register(brokerMetricTable)
  followState(broker, metrics)
  const confirms = metrics.confirmDuration.labels({})
  return {
    ...forwardedOperations(() => broker),
    get state() {
      return broker.state
    },
    isDurable: broker.isDurable,
    canDelay: broker.canDelay === true,
    isLowPriorityFirst: broker.isLowPriorityFirst === true,
    ...(broker.canKeepOrder && { canKeepOrder: true }),
    start: () => broker.start(),
    stop: () => broker.stop(),
    publish: async (messages) => {
      const startedAt = performance.now()
      const outcomes = await broker.publish(messages)
      if (outcomes.length > 0) confirms.observe((performance.now() - startedAt) / 1_000)
      return outcomes
    },
    onState: (listener) => broker.onState(listener),
  }
}

/** Counts rather than sets, since several connections of one process may share the registry. */
function followState(
  broker: Broker,
  { state: gauge, reconnects }: MetricsOf<typeof brokerMetricTable>,
): void {
  let current = broker.state
  let wasOpen = current === 'open' || current === 'blocked'
  let isLost = false
  gauge.inc({ state: current })
  broker.onState((next) => {
    gauge.dec({ state: current })
    gauge.inc({ state: next })
    current = next
    if (next === 'connecting') isLost = wasOpen
    if (next !== 'open' && next !== 'blocked') return
    if (isLost) reconnects.inc()
    isLost = false
    wasOpen = true
  })
}
