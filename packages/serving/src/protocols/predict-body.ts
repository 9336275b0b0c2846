import { predictBodySchema, type PredictBody } from '@celeriac/contracts'
import { checkInput, type BodyReader } from '@celeriac/runtime/http'
import type { z } from 'zod'
import { smallOrLarge, type LargeBody } from './large-body.ts'
import { parseLenientJson } from '../rows/lenient-json.ts'
import { readProtocolBody } from './protocol-body.ts'
import { predictBodyOf } from '../rows/read-rows.ts'

const jsonType = 'application/json'
const accepted = [jsonType]

/** Rows in our own JSON; what the other protocols take (compressed, `NaN`, 16 MiB) is taken here too. */
export const predictBody: BodyReader<PredictBody | LargeBody<PredictBody>> = {
  content: { [jsonType]: predictBodySchema },
  required: true,
  async read(request, times) {
    const bytes = await readProtocolBody(request, times, { accepted })
    return smallOrLarge('rows', bytes, () => predictBodyOf(bytes))
  },
}

/** Any other question to a model, by the same rules. */
export const questionBody = <S extends z.ZodType>(schema: S, maxBytes: number): BodyReader<z.output<S>> => ({
  content: { [jsonType]: schema },
  required: true,
  read: async (request, times) =>
    checkInput(
      schema,
      parseLenientJson(await readProtocolBody(request, times, { accepted, maxBytes })),
      'body',
    ),
})
