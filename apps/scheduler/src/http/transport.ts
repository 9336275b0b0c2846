import type { Clock } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { RequestSample } from './metrics.ts'

/** How long the server waits for a client, in milliseconds. */
export interface HttpTimes {
  /** A body that is held in memory must have arrived in full within this time. Default 30,000. */
  readonly bodyMs: number
  /** An upload must make progress within this time. Default 60,000. */
  readonly uploadStallMs: number
  /** A client that is sent a stream must read something within this time. Default 30,000. */
  readonly readerStallMs: number
}

export const defaultHttpTimes: HttpTimes = { bodyMs: 30_000, uploadStallMs: 60_000, readerStallMs: 30_000 }

/** What it takes to receive a request and send its answer, whichever feature the route belongs to. */
export interface TransportDeps {
  readonly logger: Logger
  readonly clock: Clock
  readonly newId: () => string
  readonly times?: HttpTimes
  readonly observeRequest?: (sample: RequestSample) => void
}
