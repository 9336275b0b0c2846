import { AppError } from '@celeriac/core'
import { z } from 'zod'
import { callSettings } from '../../canvas/call-settings.ts'
import type { RetryOptions } from './task-context.ts'

const schema = z.strictObject({
  countdown: z.number().optional(),
  eta: z.date().optional(),
  cause: z.unknown().optional(),
  maxRetries: z.int().nonnegative().nullish(),
  args: z.array(z.unknown()).optional(),
  kwargs: z.record(z.string(), z.unknown()).optional(),
  options: z.record(z.string(), z.unknown()).optional(),
})

/** What a handler asks for with `ctx.retry`. @throws AppError CONFIG_INVALID: a retry that is not as it was meant */
export function retryOptions(given: RetryOptions = {}): RetryOptions {
  const parsed = schema.safeParse(given)
  if (!parsed.success)
    throw new AppError('CONFIG_INVALID', 'the retry options are invalid', {
      details: {
        problems: parsed.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`),
      },
    })
  return given.options === undefined ? given : { ...given, options: callSettings(given.options) }
}
