import { defaultPredictTimeoutS, predictTimeoutSchema, textSchema } from '@celeriac/contracts'
import type { HeaderSpec } from '../../http/route.ts'

/** Headers of requests for predictions, the same in every protocol. */
export const predictHeaderSpec: HeaderSpec = {
  'X-Request-Timeout': {
    description: `Timeout in seconds, after which the response is 504. Default ${defaultPredictTimeoutS}, at most 60. If several are given, the shortest applies.`,
    schema: predictTimeoutSchema,
  },
  'X-Sticky-Key': {
    description: 'Requests with the same key take the same side of a canary split. Default: random.',
    schema: textSchema(200),
  },
}
