import * as api from '@celeriac/contracts/http'
import type { z } from 'zod'
import * as backup from './backup/manifest.ts'
import * as local from './json-schemas.ts'

export interface JsonOutput {
  /** `document`: one JSON document. `lines`: JSON lines, one document each, as they come. */
  readonly form: 'document' | 'lines'
  readonly schema: z.ZodType
  readonly note?: string
}

const schemas = { ...api, ...backup, ...local }

type Schemas = typeof schemas
type NameOf<Key extends keyof Schemas> = Key extends `${infer Name}Schema`
  ? Schemas[Key] extends z.ZodType
    ? Name
    : never
  : never
/** `run` names `runSchema`, as in the operations of the client. */
export type SchemaName = NameOf<keyof Schemas>

export const resolveOutput = (form: JsonOutput['form'], name: SchemaName, note?: string): JsonOutput => ({
  form,
  schema: schemas[`${name}Schema`],
  ...(note === undefined ? {} : { note }),
})
