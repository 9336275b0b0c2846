import type { ModelSignature } from '@celeriac/contracts'
import type { ModelRoute } from '@celeriac/core'
import { createMetrics, systemClock } from '@celeriac/runtime'
import { createGatewayMetrics } from '../../../../packages/serving/src/gateway/metrics.ts'
import {
  PredictGateway,
  type PredictGatewayDeps,
} from '../../../../packages/serving/src/gateway/predict-gateway.ts'
import { aModelVersion } from '../../../../packages/serving/test/gateway/fake-predictions.ts'

/** The gateway itself, in front of one model whose worker answers 1 to each row. */
export function oneModelGateway(
  signature: ModelSignature,
  call: PredictGatewayDeps['client']['call'] = ({ rows }) =>
    Promise.resolve({
      predictions: rows.map(() => ({ predict_result: 1 })),
      computeMs: 0,
      messageRows: rows.length,
    }),
  others: Partial<PredictGatewayDeps> = {},
): PredictGateway {
  const primary = aModelVersion({ deployment: { signature: JSON.parse(JSON.stringify(signature)) } })
  const route: ModelRoute = { name: 'model', revision: 1, primary, canary: null, shadow: null }
  return new PredictGateway({
    routes: {
      known: () => route,
      routeOf: () => Promise.resolve(route),
      versionOf: () => Promise.resolve(primary),
    },
    signatures: { of: () => signature },
    client: { call },
    shadow: { ask: () => undefined },
    metrics: createGatewayMetrics(createMetrics({ processMetrics: false })),
    clock: systemClock,
    random: () => 0.5,
    ...others,
  })
}
