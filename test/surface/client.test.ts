import { createClient, operations, requests } from '@celeriac/client'
import * as schemas from '@celeriac/contracts/http'
import { routes } from '@celeriac/scheduler'
import { build } from 'esbuild'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const served = routes.filter(({ path }) => path.startsWith('/api/v1/'))
// oxlint-disable-next-line import/namespace
const schemaOf = (name) => name && schemas[`${name}Schema`]

test('the client has a method for every operation of /api/v1, and for no other', () => {
  expect(Object.keys(operations).toSorted()).toEqual(served.map(({ operationId }) => operationId).toSorted())
  const client = createClient({ server: '' })
  for (const { operationId } of served) expect(client[operationId], operationId).toBeTypeOf('function')
})

test('each method has the verb, path and schemas of its route', () => {
  for (const { operationId: id, method, path, query, body, answers } of served) {
    const [route, answer, more = {}] = operations[id]
    expect(route.replace(' ', ' /api/v1'), id).toBe(`${method.toUpperCase()} ${path}`)
    const names = [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => `<${name}>`)
    expect(decodeURIComponent(requests[id](...names).path), id).toBe(path.replaceAll(/\{(\w+)\}/g, '<$1>'))
    expect(schemaOf(more.loads ? 'switchQuery' : more.query) === query, `query of ${id}`).toBe(true)
    const accepted = body?.content ?? {}
    if (more.body === 'file') expect(Object.keys(accepted), id).toContain('application/octet-stream')
    else expect(schemaOf(more.body) === accepted['application/json'], `body of ${id}`).toBe(true)
    if (more.text !== undefined) expect(Object.keys(accepted), id).toContain(more.text)
    for (const [status, { schema, events }] of Object.entries(answers)) {
      if (status === '204') continue
      expect(more.events === true, `events of ${id}`).toBe(events !== undefined)
      if (events === undefined) expect(schemaOf(answer) === schema, `answer of ${id}`).toBe(true)
      else {
        const kinds = schemaOf(answer).options.flatMap(({ shape }) => [...shape.event.values])
        expect(kinds.toSorted(), id).toEqual(Object.keys(events).toSorted())
      }
    }
  }
})

test('the client runs in browsers and loads nothing but the event parser', async () => {
  const { metafile } = await build({
    entryPoints: [join(import.meta.dirname, '../../packages/client/src/index.ts')],
    bundle: true,
    packages: 'external',
    format: 'esm',
    write: false,
    metafile: true,
  })
  const imported = Object.values(metafile.outputs).flatMap(({ imports }) => imports.map(({ path }) => path))
  expect(imported).toEqual(['eventsource-parser'])
})
