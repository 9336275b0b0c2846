import type { ServerResponse } from 'node:http'
import type { RouteAnswer } from './route.ts'

/** How long a client waits before it connects again (https://html.spec.whatwg.org/multipage/server-sent-events.html). */
const reconnectMs = 2_000

interface SentEvent {
  readonly id: string
  readonly event: string
  /** JSON. */
  readonly data: unknown
}

export const eventStreamAnswer = (events: AsyncIterable<SentEvent | 'heartbeat'>): RouteAnswer => ({
  status: 200,
  // nginx would hold events back until its buffer is full.
  headers: { 'content-type': 'text/event-stream; charset=utf-8', 'x-accel-buffering': 'no' },
  stream: eventStreamText(events),
})

/** Server-Sent Events as text. A heartbeat is a comment: clients do not see it, but proxies see a connection in use. */
export async function* eventStreamText(
  events: AsyncIterable<SentEvent | 'heartbeat'>,
): AsyncGenerator<string> {
  yield `retry: ${reconnectMs}\n\n`
  // JSON on one line: a line break inside of a text is an escape there.
  for await (const item of events)
    yield item === 'heartbeat'
      ? ': heartbeat\n\n'
      : `id: ${item.id}\nevent: ${item.event}\ndata: ${JSON.stringify(item.data)}\n\n`
}

/**
 * Sends the chunks as fast as the client reads: the next one is asked for when the last one has left, so they may share
 * a buffer. A client that reads nothing for `stallMs` is cut off, because what it was sent last is held for it.
 */
export async function sendStream(
  response: ServerResponse,
  chunks: AsyncIterable<string | Uint8Array>,
  options: { readonly signal: AbortSignal; readonly stallMs: number },
): Promise<void> {
  response.flushHeaders()
  for await (const chunk of chunks) {
    if (options.signal.aborted) return
    if (await writeChunk(response, chunk, options.stallMs)) continue
    response.destroy()
    return
  }
  response.end()
}

/** Resolves with true once the system has the chunk, or with false if the client has left or has read nothing for so long. */
function writeChunk(
  response: ServerResponse,
  chunk: string | Uint8Array,
  timeoutMs: number,
): Promise<boolean> {
  return new Promise((resolve) => {
    const settle = (isWritten: boolean): void => {
      clearTimeout(timer)
      response.off('close', giveUp)
      resolve(isWritten)
    }
    const giveUp = (): void => settle(false)
    const timer = setTimeout(giveUp, timeoutMs)
    response.on('close', giveUp).write(chunk, (error) => settle(!error))
  })
}
