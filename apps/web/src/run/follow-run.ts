import { backoffMs } from '@celeriac/core'
import { pause } from '@celeriac/client'
import type { RunEventView } from '@celeriac/contracts/http'
import { api, ApiError } from '../api/client.ts'

/** As often as a run is asked for while too many watch already. */
const askEveryMs = 5_000
const longestPauseMs = 15_000

export interface Follower {
  readonly onEvent: (event: RunEventView) => void
  /** There is no stream for a while: reads the run itself. */
  readonly onGap: () => void
}

/**
 * Follows a run until it has ended or `signal` says so. `fetch`, because an EventSource hides why it was refused.
 */
export async function followRun(
  id: string,
  signal: AbortSignal,
  { onEvent, onGap }: Follower,
): Promise<void> {
  let lastId = ''
  let failures = 0
  const isOver = (): boolean => signal.aborted
  while (!isOver()) {
    let pauseMs: number
    try {
      let status = 0
      let hasEnded = false
      const events = api.watchRun(id, {
        signal,
        headers: { 'last-event-id': lastId },
        onResponse: (response) => (status = response.status),
      })
      for await (const event of events) {
        lastId = event.id
        failures = 0
        hasEnded ||= event.event === 'end'
        onEvent(event)
      }
      if (status === 204) return onGap()
      if (hasEnded) return
      pauseMs = 500
    } catch (error) {
      if (isOver()) return
      if (error instanceof ApiError && [401, 403, 404].includes(error.status)) return
      failures += 1
      const isFull = error instanceof ApiError && error.code === 'STREAM_LIMIT'
      pauseMs = isFull ? askEveryMs : backoffMs({ firstMs: 500, longestMs: longestPauseMs }, failures)
    }
    await pause(pauseMs, signal)
    if (!isOver()) onGap()
  }
}
