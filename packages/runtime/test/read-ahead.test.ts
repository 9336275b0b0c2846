import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { arrivingChunks, withReadAhead } from '../src/http/index.ts'

const limits = { stallMs: 60_000 }
const openBody = () => new Readable({ read: () => undefined })

test('a body that is read ahead collects 1 MiB, but its reader does not wait for that much', async () => {
  const body = withReadAhead(openBody())
  const chunks = arrivingChunks(body, limits)
  body.push('a')
  expect(String((await chunks.next()).value)).toBe('a')
  expect([body.push(Buffer.alloc(1_000_000)), body.push(Buffer.alloc(100_000))]).toEqual([true, false])
})

test.each(['', 'a,b\n'])(
  'the body %j is not lost if it has ended before it is read ahead',
  async (content) => {
    const body = openBody()
    body.push(content)
    body.push(null)
    withReadAhead(body)
    await nextTurn()
    expect(await text(arrivingChunks(body, limits))).toBe(content)
  },
)
