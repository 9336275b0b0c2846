import { remoteJobStates } from '@celeriac/core'
import { z } from 'zod'

export { platformNameSchema } from '@celeriac/dag/names'

/** The job of an attempt on a compute platform, as part of its progress. */
export const remoteJobSchema = z.object({
  platform: z.string().max(64),
  state: z.enum(remoteJobStates),
  id: z.string().max(500).nullable(),
  // It becomes a link in the console, so no other scheme may pass.
  url: z
    .string()
    .max(2_000)
    .regex(/^https?:\/\//)
    .nullable(),
})
