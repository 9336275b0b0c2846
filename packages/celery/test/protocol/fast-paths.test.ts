import { fileURLToPath } from 'node:url'
import {
  bodyOf,
  bodyTextOf,
  decodeTaskJson,
  jsonContent,
  newCall,
  readHeaders,
  readTask,
  taskHeadersSchema,
} from '@celeriac/celery/protocol'
import { build } from 'esbuild'
import fc from 'fast-check'
import { expect, test } from 'vitest'

const headers = { task: 'tasks.add', id: 'an-id' }
const upTo = (most: number) => fc.nat(most).map((value) => String(value).padStart(2, '0'))

test('times are read and refused as the schema does', () => {
  const ends = fc.constantFrom('Z', '.123Z', '.123456+00:00', '+02:00', '', '.Z')
  const times = fc.tuple(upTo(13), upTo(32), upTo(25), upTo(60), upTo(60), ends)
  fc.assert(
    fc.property(times, fc.constantFrom('eta', 'expires'), ([month, day, hour, minute, second, end], name) => {
      const timed = { ...headers, [name]: `2026-${month}-${day}T${hour}:${minute}:${second}${end}` }
      expect(readHeaders(timed)).toEqual(taskHeadersSchema.safeParse(timed).data ?? null)
    }),
    { numRuns: 1_000 },
  )
})

test('a body that is put together as text is that of its call, and is read as that call', () => {
  const call = newCall(headers.id, headers.task, [], { text: bodyTextOf('{}') })
  const text = bodyTextOf(JSON.stringify(call.kwargs))
  expect(text).toBe(JSON.stringify(bodyOf(call)))
  expect(readTask({ headers }, decodeTaskJson(jsonContent(text).body))).toEqual(call)
  expect(() => decodeTaskJson(jsonContent(text.slice(1)).body)).toThrow('not JSON')
})

test('bodies that share a block stay whole, whatever their length and letters', () => {
  const texts = Array.from({ length: 200 }, (_, index) =>
    ['a', 'é', '字', '😀'][index % 4]!.repeat(index * 8),
  )
  const bodies = texts.map((text) => jsonContent(text).body)
  expect(bodies.map((body) => new TextDecoder().decode(body))).toEqual(texts)
})

test('the contracts, which build on the protocol, can be bundled for a browser', async () => {
  const entry = fileURLToPath(new URL('../../../contracts/src/index.ts', import.meta.url))
  const { errors } = await build({
    entryPoints: [entry],
    bundle: true,
    write: false,
    platform: 'browser',
    conditions: ['@celeriac/source'],
  })
  expect(errors).toEqual([])
})
