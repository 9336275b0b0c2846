/** The control command by which a scheduler asks one worker to run a plan on a sample of rows. */
import type { DagPlan, RunContext } from '@celeriac/core'
import { z } from 'zod'
import { jsonObject } from './json-body.ts'

export const previewCommand = 'celeriac_preview'

export const previewRequestSchema = z.object({
  id: z.string().min(1),
  plan: z.custom<DagPlan>((value) => z.object({ operators: z.array(jsonObject) }).safeParse(value).success),
  context: z.custom<RunContext>((value) => jsonObject.safeParse(value).success).optional(),
  datasets: jsonObject,
  artifact_root: z.string().min(1),
  rows: z.number().int().positive(),
  runs_code: z.boolean(),
  team: z.string().optional(),
  isolated: z.literal(true).optional(),
  timeout_s: z.number().positive(),
})
export type PreviewRequest = z.output<typeof previewRequestSchema>

/** Why an operator was not run in a preview. */
export const previewSkipReasons = {
  side_effect: 'it writes, deploys or calls something, and a preview changes nothing',
  elsewhere: 'it runs outside the Python processes of a worker, or needs resources of its own',
  waits: 'it waits for something',
  for_each: 'it is repeated for each item of a list',
  whole_data: 'it works on a whole data set',
  needs_code: 'it runs code or queries a database, which a preview does only on request',
  environment: 'it needs a Python environment of its own',
  upstream: 'an operator before it was not previewed',
  condition: 'a run with these values would skip it',
  no_rows: 'no rows of the sample reach it',
  doubtful: 'it failed in the preview, but a run may succeed',
  limit: 'it exceeded the time or memory of a preview',
} as const
export type PreviewSkipReason = keyof typeof previewSkipReasons
const previewSkipReasonSchema = z.enum(Object.keys(previewSkipReasons) as PreviewSkipReason[])

/** A place in an operator's `params`. `celeriac/execution/error_places.py` describes the fields. */
const placeSchema = z.object({
  path: z.array(z.union([z.string(), z.number()])),
  is_key: z.boolean().optional(),
  message: z.string().optional(),
  word: z.string().optional(),
  occurrence: z.number().int().optional(),
  position: z.object({ line: z.number().int(), column: z.number().int() }).optional(),
  suggestion: z.string().nullish(),
})
export type PreviewPlace = z.output<typeof placeSchema>

export const previewedOperatorSchema = z.object({
  id: z.string(),
  /** Null if it ran, or if a run would have its failure too. */
  skipped: previewSkipReasonSchema.nullable(),
  failure: z.object({ message: z.string(), is_real: z.boolean(), places: z.array(placeSchema) }).nullable(),
  outputs: z.array(
    z.object({
      port: z.number().int(),
      type: z.string(),
      table: z
        .object({
          columns: z.array(
            z.object({
              name: z.string(),
              type: z.string(),
              nulls: z.number().int(),
              values: z.array(z.string()).optional(),
            }),
          ),
          is_exact: z.boolean(),
          is_sample: z.boolean(),
          may_lack_matches: z.boolean().exactOptional(),
          row_count: z.number().int(),
          rows: z.array(z.array(z.unknown())),
        })
        .nullable(),
    }),
  ),
})
export type PreviewedOperator = z.output<typeof previewedOperatorSchema>

/** `operators` is null if the worker has too many other previews, or if `python` says why it has no Python yet. */
export const previewReplySchema = z.object({
  operators: z.array(previewedOperatorSchema).nullable(),
  python: z.object({ state: z.enum(['pending', 'failed']), message: z.string() }).optional(),
})
export type PreviewReply = z.output<typeof previewReplySchema>
