import { z } from 'zod'

export const importantColumnsSchema = z
  .array(z.object({ column: z.string(), share: z.number() }))
  .describe(
    'Up to ten input columns that the model relies on most, each with its share of the total importance.',
  )

export const rankingSchema = z.object({
  metric: z.string(),
  folds: z.int(),
  withheld: z.boolean().optional().describe('True if copies inflate the scores. Do not rely on the order.'),
  entries: z
    .array(
      z.object({
        algorithm: z.string().describe('`baseline` always answers the commonest label, or the mean.'),
        standing: z
          .enum(['best', 'within_noise', 'worse', 'better', 'failed'])
          .describe('Compared with the best algorithm. Only the baseline can be `better`.'),
        score: z.number().nullable().describe('The mean over the folds.'),
        margin: z.number().nullable().describe('Half the width of the 95% interval of the score.'),
        error: z.string().optional(),
      }),
    )
    .describe('Best first.'),
  important_columns: importantColumnsSchema,
})
export type RankingView = z.output<typeof rankingSchema>
