import { z } from 'zod'
import { countSchema } from './common.ts'
import { named } from './schema-registry.ts'

const valueSchema = z.union([z.number(), z.literal(['NaN', 'Infinity', '-Infinity'])])
// The OpenAPI document shows the first schema, because tools such as Schemathesis cannot read a tuple in a response.
const pointSchema = z
  .array(valueSchema)
  .length(2)
  .pipe(z.tuple([z.number(), valueSchema]))
const pointsSchema = z.array(pointSchema)
const nameSchema = z.string().min(1).max(1_000)

export const trackingQuerySchema = z.strictObject({
  attempt: countSchema(1).optional().describe('Default: the current attempt.'),
})

export const trackingSchema = named(
  'Tracking',
  z.object({
    attempt: z.number().int(),
    metrics: z
      .array(z.object({ name: z.string(), value: valueSchema }))
      .describe('The last value of each `ctx.metric`.'),
    curves: z.array(
      z.object({
        name: z.string(),
        count: z.number().int().describe('How many points the whole curve has.'),
        points: pointsSchema.describe(
          'Pairs of `step` and value. A long curve is thinned, and keeps its extremes.',
        ),
      }),
    ),
    files: z.array(
      z.object({
        name: z.string(),
        bytes: z.number().int(),
        id: z.string().describe('Changes when the step replaces the file.'),
      }),
    ),
    links: z.array(z.object({ label: z.string(), url: z.string().describe('Always http or https.') })),
  }),
)
export type TrackingView = z.output<typeof trackingSchema>

export const curveQuerySchema = trackingQuerySchema.extend({
  name: nameSchema.describe('The name of the metric.'),
  offset: countSchema(0, Number.MAX_SAFE_INTEGER).default(0).describe('How many points to skip.'),
  limit: countSchema(1, 50_000).default(50_000).describe('Maximum number of points per page.'),
})

export const curvePageSchema = named(
  'CurvePage',
  z.object({
    attempt: z.number().int(),
    points: pointsSchema.describe('Pairs of `step` and value, ordered by `step`.'),
    next_offset: z.number().int().nullable().describe('Null on the last page.'),
  }),
)
export type CurvePageView = z.output<typeof curvePageSchema>

export const trackedFileQuerySchema = trackingQuerySchema.extend({
  name: nameSchema.describe('The name of the file.'),
  version: nameSchema.optional().describe('Ignored. Pass the `id` so that a browser loads a replaced file.'),
})
