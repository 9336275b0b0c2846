import { z } from 'zod'

/** A reason to doubt the result of an operator that succeeded. */
export const operatorWarningSchema = z.object({
  code: z.string().describe('For example `leakage`, `evaluated_on_training_rows` or `rows_without_label`.'),
  message: z.string(),
  columns: z
    .array(z.string())
    .readonly()
    .exactOptional()
    .describe('For `leaking_feature`: the columns that leak.'),
})
