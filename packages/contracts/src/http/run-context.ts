import { parameterTypes } from '@celeriac/core'
import { givenParametersSchema, parseGivenParameters } from '@celeriac/dag/schemas'
import { z } from 'zod'
import { instantSchema, jsonObjectSchema } from './common.ts'
import { formField } from '../value-form.ts'

export { givenParametersSchema }

/** The body of such a request is the document, so its values are one JSON text in the query. */
export const parametersQueryField = z
  .string()
  .transform(parseGivenParameters)
  .pipe(givenParametersSchema)
  .optional()
  .describe('Values for the `parameters` of the document, as a JSON object: `{"day":"2026-01-31"}`.')

export const runContextField = z
  .object({
    parameters: jsonObjectSchema.describe('With defaults filled in.'),
    form: formField('`parameters`'),
    due_at: instantSchema,
    due_date: z.string().describe("In the schedule's time zone."),
    interval_start: instantSchema.describe('The due time before this one.'),
    interval_end: instantSchema,
    interval_date: z.string().describe('The day on which the interval starts.'),
  })
  .optional()
  .describe('Present when a schedule or a backfill started the run, or its document has parameters.')

export const declaredParametersField = z
  .array(
    z.object({
      name: z.string(),
      type: z.enum(parameterTypes),
      required: z.boolean(),
      description: z.string().optional(),
      default: z.unknown().optional(),
      default_form: formField('`default`'),
      default_from: z
        .string()
        .optional()
        .describe('The run time value used as its default, such as `due_date`.'),
      enum: z.array(z.unknown()).readonly().optional(),
      minimum: z.number().optional(),
      maximum: z.number().optional(),
    }),
  )
  .optional()
  .describe('The parameters that a run accepts. Present when the document has `parameters`.')
