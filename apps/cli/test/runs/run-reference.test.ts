import { afterEach, beforeEach, expect, test } from 'vitest'
import { aRun, problem, stubServer, type StubServer } from '../cli-harness.ts'

let server: StubServer
const newest = aRun({ id: '01a28a43-3a8a-77af-bdba-b4f5b388b546' })
const other = aRun({ id: '01a28a40-ffc9-737a-894d-56fd27226e9a' })

beforeEach(async () => {
  server = await stubServer(({ url }) => {
    const { pathname, searchParams } = new URL(url, 'http://x')
    const prefix = searchParams.get('id_prefix') ?? ''
    const found = [newest, other].filter(({ id }) => id.startsWith(prefix))
    if (pathname === '/api/v1/runs')
      return { body: { items: found.slice(0, Number(searchParams.get('limit'))), next_cursor: null } }
    const run = [newest, other].find(({ id }) => pathname.includes(id))
    return run === undefined ? problem(404, 'NOT_FOUND_RUN', 'there is no such run') : { body: run }
  })
})
afterEach(() => server.close())

test.each([
  ['latest', newest.id],
  ['01a28a40', other.id],
  [other.id.slice(0, -1), other.id],
  [newest.id, newest.id],
])('%s names a run', async (given, id) => {
  const { out, code } = await server.run('status', given, '--json')
  expect([code, JSON.parse(out).id]).toEqual([0, id])
})

test('digits that several runs begin with are refused with their ids; those of none as not found', async () => {
  const several = await server.run('cancel', '01a28')
  expect([several.code, several.err]).toEqual([2, expect.stringContaining(newest.id)])
  expect(server.asked.map(({ method }) => method)).toEqual(['GET'])
  expect((await server.run('status', 'ffff')).code).toBe(3)
  // No beginning of an id: the server says what it is.
  expect((await server.run('status', 'my run')).code).toBe(3)
})
