// docs/reference/json-output.md: what commands print with --json.
import { z } from 'zod'
import { fence, link, note } from './markdown.mjs'
import { fieldTable } from './schema-table.mjs'

/** Schemas that the HTTP interface names stand as references. */
const jsonSchemaOf = (schema, named) =>
  z.toJSONSchema(schema, {
    unrepresentable: 'any',
    override({ zodSchema, jsonSchema }) {
      const id = named.get(zodSchema)?.id
      if (id === undefined) return
      for (const key of Object.keys(jsonSchema)) delete jsonSchema[key]
      jsonSchema.$ref = `#/$defs/${id}`
    },
  })

export function jsonOutputPage({ jsonOutputs, faultSchema }, { httpSchemas }) {
  const shapeText = (schema) => {
    const id = httpSchemas.get(schema)?.id
    if (id !== undefined) return `The same as the HTTP response: ${link(id, `api.md#${id.toLowerCase()}`)}.`
    return fieldTable(jsonSchemaOf(schema, httpSchemas), 'api.md')
  }
  const parts = Object.entries(jsonOutputs).map(([name, { form, schema, note: remark }]) => {
    const what =
      form === 'document' ? 'One JSON document.' : 'JSON lines: one document per line, as they come.'
    return `## celeriac ${name}\n\n${[what, remark].filter(Boolean).join(' ')}\n\n${shapeText(schema).trimEnd()}\n`
  })
  return `# JSON output

${note}
With \`--json\`, a command prints only JSON on standard output: one document, or JSON Lines where noted. Keys may be added, but
are never renamed or removed. Exit codes are unchanged, and logs and progress go to standard error.

${fence('sh', "celeriac runs --state failed --json | jq -r '.items[].id'\nceleriac logs 01a1fc1c-c625-74b9-83de-9685714d747d fit -f --json | jq -r .text")}
## Failures

A failed command ends with one JSON line on standard error, \`{"error": {…}}\`, with these fields:

${fieldTable(jsonSchemaOf(faultSchema, httpSchemas).properties.error, 'api.md')}
${parts.join('\n')}`
}
