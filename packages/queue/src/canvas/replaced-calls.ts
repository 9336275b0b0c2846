/** A call that has replaced itself has no message any more, so the tasks of its replacement carry what is known of it. */
import { flowHeader } from '@celeriac/celery'
import { z } from 'zod'
import { parseJsonHeader } from '../json-header.ts'
import { earlierIdsSchema, readEarlierIds, type HasHeaders } from '../revocation/call-time.ts'

const replacedCallSchema = z.object({
  id: z.string(),
  task: z.string(),
  queue: z.string(),
  /** The key of the call. */
  token: z.string(),
  /** When it was made, or 0. Only a later revocation covers its replacement. */
  time: z.number(),
  /** How often the call has been replaced. */
  nesting: z.int32().nonnegative(),
  /** Maps each unique key that it holds to the arrival of the holder, which tells this hold from earlier ones. */
  holds: z.record(z.string().regex(/^[\w:-]{1,64}$/), z.number()),
  /** The ids that it had before it was retried. */
  earlier: earlierIdsSchema.optional(),
})
const flowSchema = z.array(replacedCallSchema)

export type ReplacedCall = z.output<typeof replacedCallSchema>

const none: readonly ReplacedCall[] = []

/** Lists the calls whose replacement this message is part of, outermost first. */
export const readReplacedCalls = ({ headers }: HasHeaders): readonly ReplacedCall[] =>
  parseJsonHeader(flowSchema, headers?.[flowHeader]) ?? none

/** Lists the earlier ids of this message's call, and of the calls whose replacement it is part of. */
export const listEarlierIds = (message: HasHeaders): readonly z.output<typeof earlierIdsSchema>[] =>
  [readEarlierIds(message), ...readReplacedCalls(message).map(({ earlier }) => earlier)].filter(
    (each) => !!each,
  )

/** A call that is replaced again keeps its one entry, so the header does not grow with each page of a long job. */
export function addReplacedCall(
  calls: readonly ReplacedCall[],
  added: ReplacedCall,
): readonly ReplacedCall[] {
  const first = calls.find(({ id }) => id === added.id) ?? added
  const merged = { ...first, nesting: added.nesting, holds: { ...added.holds, ...first.holds } }
  return [...calls.filter((each) => each !== first), merged]
}
