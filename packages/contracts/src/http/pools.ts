import { poolModes } from '@celeriac/core'
import { maxPriority, poolNamePattern, poolNameRule, priorityRule } from '@celeriac/dag/names'
import { z } from 'zod'
import { named } from './schema-registry.ts'
import { ownerField } from './teams.ts'

const most = 1_000_000
const count = z.number().int().min(0).max(most)

// This is no `regex`, because many readers of OpenAPI do not know Unicode properties.
export const poolNameSchema = z
  .string()
  .refine((name) => poolNamePattern.test(name), `the name of a pool has ${poolNameRule}`)

const prioritySchema = z.number().int().min(-maxPriority).max(maxPriority)
const headStart = "Head start in seconds, in place of the document's `priority`."

/** What a submission may choose, in a body and in a query. */
export const poolChoiceFields = {
  pool: poolNameSchema.optional().describe("Scheduling pool, in place of the document's `pool`."),
  priority: prioritySchema.optional().describe(headStart),
}
export const poolChoiceQuery = {
  pool: poolChoiceFields.pool,
  priority: z
    .string()
    .regex(/^-?\d{1,8}$/, `must be ${priorityRule}`)
    .transform(Number)
    .pipe(prioritySchema)
    .optional()
    .describe(headStart),
}

const settings = {
  weight: z
    .number()
    .min(0.001)
    .max(most)
    .describe('Busy pools share the slots in proportion to their weights.'),
  min_share: count.describe('Slots of each executor that the pool gets before weights apply.'),
  mode: z.enum(poolModes).describe('`fifo`: the oldest run first. `fair`: equal shares for its runs.'),
  max_running: count
    .nullable()
    .describe('Maximum number of operators in flight at a time. 0 pauses the pool; null is no limit.'),
}

export const poolBodySchema = named('PoolBody', z.strictObject(settings).partial())
export type PoolBody = z.output<typeof poolBodySchema>

export const poolSchema = named(
  'Pool',
  z.object({
    team: ownerField,
    name: z.string(),
    ...settings,
    is_defined: z
      .boolean()
      .describe('False for a pool with defaults: built in, or only named by a document.'),
    executors: z
      .array(
        z.object({
          executor: z.string(),
          running: z.number().int().describe('Operators that were sent and have not finished.'),
          waiting: z.number().int().describe('Ready operators that are held back.'),
          share: z.number().describe('Slots that the pool is currently entitled to.'),
          slots: z.number().int().describe('Slots of the executor.'),
        }),
      )
      .describe('The executors on which the pool has work.'),
  }),
)
export type PoolView = z.output<typeof poolSchema>

export const poolListSchema = named(
  'PoolList',
  z.object({
    in_use: z.boolean().describe('False while ready operators are sent at once, and are not counted here.'),
    items: z.array(poolSchema),
  }),
)

export const poolImportBodySchema = named(
  'PoolImportBody',
  z.strictObject({ xml: z.string().describe("The text of Spark's `fairscheduler.xml`.") }),
)

export const importedPoolsSchema = named(
  'ImportedPools',
  z.object({
    items: z.array(poolSchema),
    warnings: z.array(z.string()).describe('The settings that were ignored.'),
  }),
)
