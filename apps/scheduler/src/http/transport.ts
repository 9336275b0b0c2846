import type { Clock } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { HttpTimes } from '@celeriac/runtime/http'
import type { RequestSample } from './metrics.ts'

/** What it takes to receive a request and send its answer, whichever feature the route belongs to. */
export interface TransportDeps {
  readonly logger: Logger
  readonly clock: Clock
  readonly newId: () => string
  readonly times: HttpTimes
  readonly observeRequest: (sample: RequestSample) => void
}
