import type { ModelHealth } from '@celeriac/serving'
import type { Intake, StoreProbe } from '@celeriac/workflows'

export interface Readiness {
  readonly ready: boolean
  /** Dependency → `ok`, or what is wrong with it. */
  readonly checks: Readonly<Record<string, string>>
}

/**
 * Whether requests may be sent here: database, broker and artifact store can be used, and where `predictions` is given,
 * a worker takes them. Names what is wrong with each. Answers within a second, whatever hangs.
 */
export async function readinessOf(parts: {
  readonly probe: Pick<StoreProbe, 'check'>
  readonly intake: Pick<Intake, 'checks'>
  readonly predictions?: Pick<ModelHealth, 'isServed'>
}): Promise<Readiness> {
  const [database, isServed] = await Promise.all([parts.probe.check(), parts.predictions?.isServed()])
  const { broker, disk } = parts.intake.checks()
  const checks = {
    database,
    broker,
    artifact_store: disk,
    ...(isServed === undefined ? {} : { worker: isServed ? 'ok' : 'takes no predictions' }),
  }
  return { ready: Object.values(checks).every((check) => check === 'ok'), checks }
}
