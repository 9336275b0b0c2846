import { afterEach, expect, test, vi } from 'vitest'
import { followRun } from '../../src/run/follow-run.ts'

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

const event = (name: string, id: string): string => `event: ${name}\nid: ${id}\ndata: {}\n\n`
const stream = (text: string): Response =>
  new Response(text, { headers: { 'content-type': 'text/event-stream' } })
const refusal = (status: number, code: string): Response => Response.json({ code }, { status })

/** What a follower does with these answers, with the time on a clock of the test's own. */
async function follow(...answers: (Response | 'unreachable')[]): Promise<string[]> {
  const told: string[] = []
  vi.useFakeTimers({ now: 0, toFake: ['setTimeout', 'clearTimeout', 'Date'] }).setTimerTickMode(
    'nextTimerAsync',
  )
  vi.stubGlobal('fetch', (_: string, { headers }: { readonly headers: Record<string, string> }) => {
    told.push(`asks at ${Date.now()} after "${headers['last-event-id']}"`)
    const answer = answers.shift() ?? refusal(404, 'NOT_FOUND_RUN')
    return answer === 'unreachable' ? Promise.reject(new TypeError('no connection')) : Promise.resolve(answer)
  })
  await followRun('run', new AbortController().signal, {
    onEvent: ({ event: name }) => told.push(name),
    onGap: () => told.push('reads the run'),
  })
  return told
}

test('a stream that breaks in the middle of an event goes on after the last whole one', async () => {
  const broken = stream(event('snapshot', '1') + event('operator', '2').slice(0, -3))
  expect(await follow(broken, stream(event('end', '3')))).toEqual([
    'asks at 0 after ""',
    'snapshot',
    'reads the run',
    'asks at 500 after "1"',
    'end',
  ])
})

test('a server that is away is asked less and less often, but at least every 15 seconds', async () => {
  const told = await follow(...Array.from({ length: 6 }, () => 'unreachable' as const))
  expect(told.flatMap((line) => /\d+/.exec(line) ?? []).map(Number)).toEqual([
    0, 1_000, 3_000, 7_000, 15_000, 30_000, 45_000,
  ])
})

test('while too many watch, the run is read every 5 seconds until a stream is free', async () => {
  expect(await follow(refusal(503, 'STREAM_LIMIT'), stream(event('end', '1')))).toEqual([
    'asks at 0 after ""',
    'reads the run',
    'asks at 5000 after ""',
    'end',
  ])
})

test('who is signed out does not ask again', async () => {
  expect(await follow(refusal(401, 'AUTH_TOKEN_INVALID'))).toHaveLength(1)
})
