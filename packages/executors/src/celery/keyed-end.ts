import { z } from 'zod'

/** `keyed_calls.py` and `shared_outcomes.py` write this. */
export const keyedEndSchema = z.object({
  endedAt: z.number(),
  retryAt: z.number().nullable().default(null),
  holdsKey: z.boolean().default(false),
  outcome: z.object({ kind: z.enum(['returned', 'failed']), value: z.json() }).nullable(),
})
