import { portTypes } from '@celeriac/dag/schemas'
import { z } from 'zod'
import { flagSchema, jsonObjectSchema } from './common.ts'
import { named } from './schema-registry.ts'

const portType = z.enum(portTypes)

const inputSchema = z.looseObject({
  index: z.number().int().describe('The `target_index` of an edge that ends here.'),
  name: z.string(),
  cn_name: z.string(),
  type: z
    .array(portType)
    .describe('The type that the port accepts, in addition to those that `port_coercions` allows.'),
  required: z.boolean(),
  multiple: z.boolean().describe('True: any number of edges may end here.'),
})

const outputSchema = z.looseObject({
  index: z.number().int().describe('The `source_index` of an edge that begins here.'),
  name: z.string(),
  cn_name: z.string().optional(),
  type: portType,
})

/** A manifest as clients see it. It is open, so that an older client reads the manifests of a newer server. */
export const algorithmSchema = named(
  'Algorithm',
  z.looseObject({
    algo_name: z.string(),
    plain_name: z.string().optional().describe('The name to write in documents. `algo_name` works too.'),
    cn_name: z.string(),
    en_name: z.string(),
    category: z.string(),
    cn_category: z.string(),
    description: z.string(),
    cn_description: z.string(),
    executor: z.string(),
    effects: z
      .array(z.string())
      .optional()
      .describe('What it changes outside its run. Absent if it does not say.'),
    inputs: z.array(inputSchema),
    outputs: z.array(outputSchema),
    params: jsonObjectSchema.describe('The JSON Schema of the parameters.'),
  }),
)

const coercionSchema = z.object({
  name: z.string(),
  from: portType.describe('The type of the output.'),
  to: portType.describe('The input type that also accepts it.'),
  source_takes: portType.describe('The rule holds when the source has an input of this type.'),
  description: z.string(),
})

export const algorithmListSchema = named(
  'AlgorithmList',
  z.object({
    items: z.array(algorithmSchema),
    port_coercions: z
      .array(coercionSchema)
      .optional()
      .describe('Edges that may join ports of different types.'),
    has_compute_platform: z
      .boolean()
      .optional()
      .describe('Whether a live worker or a worker group can run the algorithms of the executor `dc`.'),
  }),
)
export const algorithmsQuerySchema = z.strictObject({
  all: flagSchema.default(false).describe('True: include algorithms meant for tests.'),
})
