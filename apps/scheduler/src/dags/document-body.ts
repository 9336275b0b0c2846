import { dagDocumentSchema, documentBodySchema } from '@celeriac/contracts'
import { inTime, readBytes, requireType, type BodyContent, type BodyReader } from '@celeriac/runtime/http'
import type { SentDocument } from '@celeriac/workflows'

/** The document limit of the parser (8 MiB), with room for the escapes of a JSON string around it. */
export const maxDocumentBytes = 16 * 1_048_576

const yamlTypes = ['application/yaml', 'text/yaml', 'application/x-yaml', 'text/x-yaml'] as const
const jsonType = 'application/json'

/** A DAG document: YAML as it is, or JSON `{source, name?}`. `yaml` describes it; it is checked by its own parser. */
const documentReader = (yaml: BodyContent): BodyReader<SentDocument> => ({
  content: {
    ...Object.fromEntries(yamlTypes.map((type) => [type, yaml])),
    [jsonType]: documentBodySchema,
  },
  required: true,
  async read(request, { bodyMs }) {
    const type = requireType(request, [...yamlTypes, jsonType])
    const bytes = await inTime(readBytes(request, maxDocumentBytes), bodyMs)
    return { bytes, isEnclosed: type === jsonType, charset: charsetOf(request.headers['content-type']) }
  },
})

/** A document that must be one. */
export const documentBody = documentReader(dagDocumentSchema)
/** A document that is only checked: that it is none may be the answer. */
export const uncheckedDocumentBody = documentReader('any')

/** `text/yaml; charset="gb18030"` → `gb18030` */
const charsetOf = (contentType = ''): string | null =>
  /;\s*charset\s*=\s*"?([^\s;"]+)/i.exec(contentType)?.[1] ?? null
