import type { AttentionSource, AttentionView } from '@celeriac/contracts'
import { isAppError, type Clock, type FailureWindow } from '@celeriac/core'
import { isoOf, within, type Logger } from '@celeriac/runtime'
import { maxItemsPerSource, sources, type Finding, type SourceDeps } from './sources.ts'

export interface AttentionDeps extends SourceDeps {
  readonly clock: Clock
  readonly logger: Pick<Logger, 'error'>
}

/** The latest failures that are read of each kind. */
const maxFailures = 2_000
const sourceLimitMs = 5_000
const dayMs = 86_400_000

/** Lists what needs a person, by cause. A source that fails or hangs is reported as unknown, and hides no other. */
export async function readAttention(days: number, deps: AttentionDeps): Promise<AttentionView> {
  const now = deps.clock.now()
  const window = { since: now - days * dayMs, limit: maxFailures }
  const names = Object.keys(sources) as AttentionSource[]
  const findings = await Promise.all(
    names.map(async (source) => ({ source, ...(await readSource(source, window, deps)) })),
  )
  return {
    items: findings.flatMap(({ items }) => items.slice(0, maxItemsPerSource)),
    unknown: findings.flatMap(({ source, unknown: message }) => (message ? [{ source, message }] : [])),
    cut: findings.flatMap(({ source, items, isCut }) =>
      isCut || items.length > maxItemsPerSource ? [source] : [],
    ),
    at: isoOf(now),
  }
}

async function readSource(
  source: AttentionSource,
  window: FailureWindow,
  deps: AttentionDeps,
): Promise<Finding> {
  try {
    const finding = await within(sourceLimitMs, sources[source](deps, window), deps.clock)
    return finding ?? { items: [], unknown: `no answer within ${sourceLimitMs / 1_000} s` }
  } catch (err) {
    if (isAppError(err) && err.retryable) return { items: [], unknown: err.message }
    deps.logger.error({ err, source }, 'a source of the attention list failed')
    return { items: [], unknown: "an internal error; see the scheduler's log" }
  }
}
