import { fieldProblem, invalidInput } from '@celeriac/runtime/http'
import type { IncomingHttpHeaders } from 'node:http'
import { z } from 'zod'
import type { HeaderSpec } from './route.ts'

const idempotencyKeySchema = z.string().regex(/^[\x21-\x7e]{1,200}$/)

export const idempotencyHeader: HeaderSpec = {
  'Idempotency-Key': {
    description:
      'Makes retries safe: repeating a request with the same key returns the run that was created the first time.',
    schema: idempotencyKeySchema,
  },
}

/** Throws VALIDATION_BODY_INVALID. */
export function idempotencyKeyOf(headers: IncomingHttpHeaders): string | null {
  const given = headers['idempotency-key']
  if (given === undefined) return null
  const key = idempotencyKeySchema.safeParse(given)
  if (key.success) return key.data
  throw invalidInput('the header Idempotency-Key is not valid', [
    fieldProblem('headers.Idempotency-Key', 'expected 1 to 200 visible ASCII characters'),
  ])
}
