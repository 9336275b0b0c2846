import { parameterTypes } from '@celeriac/core'
import { givenParametersSchema, parseGivenParameters } from '@celeriac/dag/schemas'
import { z } from 'zod'
import { instantSchema, jsonObjectSchema } from './common.ts'
import { formField } from '../value-form.ts'

export { givenParametersSchema }

export const dayOrTimeSchema = z
  .union([z.iso.date(), z.iso.datetime({ offset: true })], {
    error: 'expected a date such as 2026-01-31 or a time such as 2026-01-31T02:00:00Z',
  })
  .refine((at) => !/^\d{4}-/.test(at) || (at >= '1971' && at < '9999'), {
    message: 'expected a year from 1971 to 9998',
  })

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
    interval_start: instantSchema.describe(
      'Where the interval before this one ended: usually the previous due time.',
    ),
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

export const readsIntervalField = z
  .boolean()
  .optional()
  .describe(
    'True: the document reads the interval of its run, which is empty for a run by hand without `due_at`.',
  )
