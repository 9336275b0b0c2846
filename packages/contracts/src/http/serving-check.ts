import { z } from 'zod'

const findingSchema = z.object({
  operator_id: z.string().nullable().describe('Null if no single operator is the cause.'),
  algo_name: z.string().nullable(),
  effect: z.string().describe('`rewrites`, `makes`, `fills`, `unchecked` or `differs`.'),
  columns: z.array(z.string()).describe('The first five columns that are affected.'),
  max_difference: z.number().nullable().describe('Null if it could not be measured.'),
  is_mismatch: z.boolean().describe('Whether raw rows are accepted but scored differently than in the DAG.'),
  message: z.string(),
})

/** The deploy operator's comparison of served scores with those of the DAG. */
export const servingCheckSchema = z.object({
  status: z
    .enum(['passed', 'warning', 'mismatch'])
    .describe(
      '`warning`: a step is not served, but no wrong answer is known. `mismatch`: raw rows get other scores than in the DAG.',
    ),
  rows: z.number().int().describe('The number of raw rows that were sent through the served model.'),
  max_difference: z.number().nullable().describe('The largest measured difference in scores.'),
  findings: z.array(findingSchema).describe('At most ten, mismatches first.'),
})
