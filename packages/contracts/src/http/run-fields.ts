/** Fields that the views of a run share. */
import { runStates } from '@celeriac/core'
import { z } from 'zod'
import { instantSchema } from './common.ts'

export const runFields = {
  id: z.string(),
  dag_id: z.string(),
  dag_name: z.string(),
  dag_version: z.number().int(),
  state: z.enum(runStates),
  version: z.number().int().describe('Increases with each stored change to the run itself.'),
  created_at: instantSchema,
  started_at: instantSchema.nullable().describe('When the run was last rerun, if it was.'),
  finished_at: instantSchema.nullable(),
}

export const submitterField = z
  .string()
  .nullable()
  .describe(
    'Name of the user, or of the token, that submitted it; `schedule:<name>`. Null: accepted by a version that did not note it.',
  )

export const parentField = z
  .object({ run_id: z.string(), operator_id: z.string() })
  .optional()
  .describe('Present for a child run: the `run` operator, or the item, that started it.')

export const timedOutField = z
  .literal(true)
  .optional()
  .describe('Present when the run has exceeded its `timeout`.')

export const partialField = z
  .literal(true)
  .optional()
  .describe('Present when it runs only a part of its DAG.')
