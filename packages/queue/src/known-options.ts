import { AppError } from '@celeriac/core'
import { nearestName } from '@celeriac/dag/names'

/**
 * Refuses an option that there is not: to wait without the limit that was meant, or to reach all workers instead of one,
 * is worse than to be told. What is undefined is not there.
 *
 * @throws AppError CONFIG_INVALID
 */
export function assertKnownOptions(what: string, given: object, known: readonly string[]): void {
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined || known.includes(name)) continue
    const nearest = nearestName(name, known)
    const guess = nearest === undefined ? '' : `; did you mean ${nearest}?`
    throw new AppError('CONFIG_INVALID', `${what} has no option ${name}${guess}`, {
      details: { option: name, known: [...known] },
    })
  }
}
