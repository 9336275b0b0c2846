import { AppError, type Instant } from '@celeriac/core'
import type { RegisteredTask } from '../app/registered-task.ts'

const unitPatterns = [
  [/^(?:s|secs?|seconds?)$/, 1],
  [/^(?:m|mins?|minutes?)$/, 60],
  [/^(?:h|hrs?|hours?)$/, 3_600],
  [/^(?:d|days?)$/, 86_400],
] as const

/** Reads `10/s`, `100/min`, `5/hour`, `2/d` or a number, and gives null for no limit. @throws AppError CONFIG_INVALID */
export function tasksPerSecond(limit: string | number | null | undefined): number | null {
  if (limit === null || limit === undefined || limit === '' || limit === 0) return null
  const [, count = '', unit = 's'] = /^\s*(\d+(?:\.\d+)?)\s*(?:\/\s*([a-z]+))?\s*$/.exec(String(limit)) ?? []
  const rate = Number(count) / (unitPatterns.find(([pattern]) => pattern.test(unit))?.[1] ?? Number.NaN)
  if (count === '' || !Number.isFinite(rate))
    throw new AppError('CONFIG_INVALID', 'a rate limit is written as 10/s, 100/m or 5/h', {
      details: { limit },
    })
  return rate === 0 ? null : rate
}

/** A message that has to wait longer than this for its turn goes back to the broker until then. */
const longestHoldMs = 1_000

export type Turn =
  | { readonly kind: 'now' }
  /** The task has its turn and is held here until then. */
  | { readonly kind: 'hold'; readonly waitMs: number }
  /** The wait is too long to hold the task. It has no turn, and asks again after this time. */
  | { readonly kind: 'later'; readonly waitMs: number }

const atOnce: Turn = { kind: 'now' }

/**
 * The turns of one type of tasks on this worker, evenly spaced, one at once after a pause. Turns are given out for the
 * next second only. What comes beyond that is sent away for as long as it would stand in line, without a place in it: a
 * message that comes back to another worker then has taken nothing from this one.
 */
class RateLimit {
  readonly #intervalMs: number
  #nextTurnAt: Instant = 0
  #sentAwayUntil: Instant = 0

  constructor(perSecond: number) {
    this.#intervalMs = 1_000 / perSecond
  }

  take(now: Instant): Turn {
    const at = Math.max(now, this.#nextTurnAt)
    if (at - now > longestHoldMs) {
      this.#sentAwayUntil = Math.max(at, this.#sentAwayUntil + this.#intervalMs)
      return { kind: 'later', waitMs: this.#sentAwayUntil - now }
    }
    this.#nextTurnAt = at + this.#intervalMs
    return at === now ? atOnce : { kind: 'hold', waitMs: at - now }
  }
}

/** The rate limits of this worker: those of the tasks, until remote control sets others. */
export class RateLimits {
  readonly #byTask = new Map<string, RateLimit | null>()
  /** The limits as they were given, for `inspect registered`. */
  readonly texts = new Map<string, string | number | null>()

  /** @throws AppError CONFIG_INVALID for a limit that cannot be read */
  take({ name, options }: RegisteredTask, at: Instant): Turn {
    let limit = this.#byTask.get(name)
    if (limit === undefined) limit = this.set(name, options.rateLimit)
    return limit === null ? atOnce : limit.take(at)
  }

  /** @throws AppError CONFIG_INVALID */
  set(task: string, text: string | number | null | undefined): RateLimit | null {
    const perSecond = tasksPerSecond(text)
    const limit = perSecond === null ? null : new RateLimit(perSecond)
    this.#byTask.set(task, limit)
    this.texts.set(task, text ?? null)
    return limit
  }
}
