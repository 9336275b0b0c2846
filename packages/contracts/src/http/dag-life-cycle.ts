import { dagOriginKinds } from '@celeriac/core'
import { z } from 'zod'
import { instantSchema, textSchema } from './common.ts'
import { named } from './schema-registry.ts'

export const dagOriginSchema = named(
  'DagOrigin',
  z.object({
    kind: z.enum(dagOriginKinds),
    file: textSchema(1_000).optional(),
    commit: textSchema(100).optional(),
    project: textSchema(500).optional(),
    target: textSchema(200)
      .optional()
      .describe('The target of that project whose variables a single document has.'),
  }),
)
export type DagOriginView = z.output<typeof dagOriginSchema>

export const authorshipFields = {
  author: z.string().optional().describe('The user or token that first stored this version.'),
  origin: dagOriginSchema.optional().describe('Where it came from, as the client reported it.'),
}

export const replacedVersionField = z
  .object({ version: z.number().int(), ...authorshipFields })
  .optional()
  .describe('The version that was live until now, if that was another one.')
export type ReplacedVersionView = NonNullable<z.output<typeof replacedVersionField>>

/** Each is left out if it is empty. */
export const dagHeadFields = {
  description: z.string().optional(),
  owner: z.string().optional().describe('Whom to contact. It grants no rights.'),
  tags: z.array(z.string()).optional(),
  project: z.string().optional().describe('The project that applies this DAG.'),
  source_file: z.string().optional().describe('The file that the DAG was last published from.'),
  former_names: z.array(z.string()).optional().describe('They still find the DAG. Lists leave them out.'),
  archived: z.object({ at: instantSchema, by: z.string() }).optional(),
}

export const changedDagSchema = named(
  'ChangedDag',
  z.object({
    id: z.string(),
    name: z.string(),
    version: z.number().int().describe('The live version, or 0 if there are only drafts.'),
    ...dagHeadFields,
    schedules: z.array(z.string()).describe('The schedules that this request disabled or enabled.'),
    notes: z.array(z.string()).describe('Consequences that may need your attention.'),
  }),
)
export type ChangedDagView = z.output<typeof changedDagSchema>

export const renameDagBodySchema = named(
  'RenameDagBody',
  z.strictObject({
    name: textSchema(200),
    free_names: z
      .boolean()
      .default(false)
      .describe('Give up all former names, so that other DAGs can take them.'),
  }),
)

export const archiveDagBodySchema = named(
  'ArchiveDagBody',
  z.strictObject({
    force: z.boolean().default(false).describe('Archive it even if other DAGs call or follow it.'),
  }),
)
