import { decodeJson } from '@celeriac/celery'
import { validate, type TaskSchema } from '../app/task-schema.ts'
import type { StepOutcome } from './step-protocol.ts'
import { applyChanges } from './value-changes.ts'

export const decodeValue = ({ text, casts }: StepOutcome): unknown =>
  text === undefined ? undefined : applyChanges(decodeJson(text), casts)

/** Gives null after a timeout. @throws TypeError */
export function decodeEvent(name: string, { text }: StepOutcome, schema?: TaskSchema): unknown {
  if (text === undefined) return null
  if (schema === undefined) return decodeJson(text)
  const parsed = validate(schema, decodeJson(text))
  if (parsed instanceof Promise) {
    parsed.catch(() => undefined)
    // The event must reach the handler in its recorded order.
    throw new TypeError(`the schema of the event "${name}" is asynchronous; move that check into a step`)
  }
  const { data, error } = parsed
  if (error === undefined) return data
  const problems = error.issues.slice(0, 3).map(({ path, message }) => [...path, message].join(': '))
  throw new TypeError(
    `the event "${name}" does not fit its schema: ${problems.join(', ')}; emit a corrected value, and retry the call`,
    { cause: error },
  )
}
