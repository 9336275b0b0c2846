import { z } from 'zod'

export {
  decodeJsonBody as decodeJson,
  decodePythonJson,
  encodeJsonBody as encodeJson,
  jsonArray,
  jsonObject,
  jsonValue,
  parseWith,
} from '@celeriac/celery/protocol'

const compiledSchemas = new WeakMap<z.ZodType, z.ZodType>()

/** Compiles a schema at its first use. That takes a few milliseconds, and halves the time of each check. */
export function compileOnce<Schema extends z.ZodType>(schema: Schema): Schema {
  if (!compiledSchemas.has(schema)) compiledSchemas.set(schema, z.compile(schema))
  return compiledSchemas.get(schema) as Schema
}
