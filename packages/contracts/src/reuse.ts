import { reuseKinds } from '@celeriac/core'
import { z } from 'zod'

export const fieldChangeSchema = z.object({
  field: z.string().describe('Such as `params.max_depth`, `inputs.table` or `code`.'),
  was: z.string().exactOptional(),
  is: z.string().exactOptional(),
})

/** It has the same form in a worker's result and in the HTTP interface. */
export const reuseSchema = z.object({
  kind: z.enum(reuseKinds),
  run: z
    .string()
    .exactOptional()
    .describe('The run that computed the outputs; for a miss, the run that it was compared with.'),
  changes: z.array(fieldChangeSchema).readonly().exactOptional(),
  why: z.string().exactOptional().describe('Why the cache was bypassed.'),
})
