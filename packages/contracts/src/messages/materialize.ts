/** The control command by which a scheduler asks one worker to write the Parquet file of a view. */
import { z } from 'zod'

export const materializeCommand = 'celeriac_materialize'

export const materializeRequestSchema = z.object({
  uri: z.string().min(1),
  artifact_root: z.string().min(1),
  /** The worker answers `working` after this time, and goes on. */
  wait_s: z.number().nonnegative(),
})
export type MaterializeRequest = z.output<typeof materializeRequestSchema>

export const materializeReplySchema = z.discriminatedUnion('state', [
  z.object({ state: z.enum(['written', 'working']) }),
  z.object({ state: z.literal('failed'), code: z.string(), message: z.string() }),
])
export type MaterializeReply = z.output<typeof materializeReplySchema>
