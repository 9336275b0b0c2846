import type { MetricsRegistry } from '@celeriac/runtime'

/** @internal */
export const readinessMetricTable = {
  ready: {
    type: 'gauge',
    name: 'worker_ready',
    help: "1 while this check of the worker's readiness passes, otherwise 0. The checks are those of /readyz.",
    labels: { check: 'open' },
  },
} as const

/** A check passes if it gives `ok` or true. @internal */
export function reportReadiness(
  registry: MetricsRegistry,
  checks: () => Readonly<Record<string, string | boolean>>,
): void {
  const { ready } = registry.register(readinessMetricTable)
  registry.onExpose(() => {
    ready.reset()
    for (const [check, state] of Object.entries(checks()))
      ready.set({ check }, Number(state === 'ok' || state === true))
  })
}
