import { AppError } from '@celeriac/core'

/** `JSON.parse` accepts any depth, but schemas, `JSON.stringify` and Python's `json` recurse and would overflow. */
const maxDepth = 500

/** Returns `value`, which was parsed from `text`. Throws VALIDATION_BODY_INVALID if it is nested too deeply. */
export function checkJsonDepth<Value>(value: Value, text: string): Value {
  // Each level takes two characters, so short bodies need no walk.
  if (text.length > 2 * maxDepth && isContainer(value) && isDeeperThan(value, maxDepth))
    throw new AppError(
      'VALIDATION_BODY_INVALID',
      `the request body is nested more than ${maxDepth} levels deep`,
      {
        details: { max_depth: maxDepth },
      },
    )
  return value
}

const isContainer = (value: unknown): value is object => typeof value === 'object' && value !== null

function isDeeperThan(container: object, levels: number): boolean {
  if (levels === 0) return true
  if (Array.isArray(container))
    return container.some((item) => isContainer(item) && isDeeperThan(item, levels - 1))
  // `for…in` allocates nothing, unlike `Object.values`. This runs on every row of a prediction.
  for (const key in container) {
    const item = (container as Record<string, unknown>)[key]
    if (isContainer(item) && isDeeperThan(item, levels - 1)) return true
  }
  return false
}
