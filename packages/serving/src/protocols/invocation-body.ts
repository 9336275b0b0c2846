import { mlflowBodySchema, type MlflowBody } from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import { mediaTypeOf, type BodyReader, decodeUtf8 } from '@celeriac/runtime/http'
import { smallOrLarge, type LargeBody } from './large-body.ts'
import { readProtocolBody } from './protocol-body.ts'
import { invocationOf } from '../rows/read-rows.ts'

const jsonType = 'application/json'
const csvType = 'text/csv'

/** What was sent: JSON in one of MLflow's formats, or the text of a CSV file. */
export type Invocation = { readonly json: MlflowBody } | { readonly csv: string }

export const invocationBody: BodyReader<Invocation | LargeBody<Invocation>> = {
  content: { [jsonType]: mlflowBodySchema, [csvType]: 'any' },
  required: true,
  async read(request, times) {
    const bytes = await readProtocolBody(request, times, { accepted: [jsonType, csvType] })
    requireUtf8(request.headers['content-type'] ?? '')
    return mediaTypeOf(request) === csvType
      ? smallOrLarge('csv', bytes, (): Invocation => ({ csv: decodeUtf8(bytes) }))
      : smallOrLarge('invocation', bytes, (): Invocation => ({ json: invocationOf(bytes) }))
  },
}

/** As MLflow: the charset is the only parameter that a type may have, and UTF-8 the only charset. */
function requireUtf8(contentType: string): void {
  for (const parameter of contentType.split(';').slice(1)) {
    const [name = '', value = ''] = parameter.trim().toLowerCase().split('=')
    if (name === '' || (name === 'charset' && value.replaceAll('"', '') === 'utf-8')) continue
    throw new AppError('VALIDATION_CONTENT_TYPE', 'only UTF-8 is accepted here', {
      details: { content_type: contentType, accepted: [jsonType, csvType] },
    })
  }
}
