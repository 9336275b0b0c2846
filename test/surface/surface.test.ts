import { builtinAlgorithmsDir, loadAlgorithms } from '@celeriac/runtime'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { releases } from '../upgrade/releases.ts'
import { addRelease, parseReleased, releasedFile } from './released-surface.ts'
import { describeSurface, findBreaks, omitPrivateExports } from './surface.ts'

const root = join(import.meta.dirname, '..', '..')
const current = await describeSurface(root)
const surfaces = parseReleased(readFileSync(releasedFile, 'utf8'))

test('the list of releases and the recorded surfaces agree', () => {
  expect(new Set(surfaces.keys())).toEqual(new Set(releases.map(({ version }) => version)))
})

test('recording a release repeats no fact, and leaves earlier releases as they were', () => {
  const text = addRelease('# 1 2\na\nb\n\n# 1\nc\n', '3', ['a', 'c', 'd'])
  expect(text).toBe('# 1 2 3\na\n\n# 1 2\nb\n\n# 1 3\nc\n\n# 3\nd\n')
  expect(Object.fromEntries(parseReleased(text))).toEqual({
    1: ['a', 'b', 'c'],
    2: ['a', 'b'],
    3: ['a', 'c', 'd'],
  })
  expect(() => addRelease(text, '3', ['a'])).toThrow('already recorded')
})

test.each(releases)('the public surface of $version still exists', ({ version }) => {
  const released = surfaces.get(version)!.filter((line) => !line.startsWith('python '))
  expect(findBreaks(released, current)).toEqual([])
})

test.each(releases)(
  'workers of $version are sent no default of a parameter that they would refuse',
  async ({ version }) => {
    const released = new Set(surfaces.get(version))
    const unknown = (await loadAlgorithms([builtinAlgorithmsDir()]))
      .all()
      .filter(({ algo_name: name }) => released.has(`algorithm ${name}`))
      .flatMap(({ algo_name: name, params }) =>
        Object.entries(params.properties)
          .filter(([, spec]) => spec.default !== undefined && !spec['x-omit-default'] && !spec['x-ui'])
          .map(([param]) => `accepts ${name} params.${param}`),
      )
      .filter((line) => !released.has(line))
    expect(unknown).toEqual([])
  },
)

test.each([
  'export celeriac Celeriac#task',
  'export @celeriac/broker ExecutorName',
  'route GET /api/v1/runs',
  'returns GET /api/v1/runs/{id} 200.submitted_by',
  'flag worker --queues',
  'setting scheduler CELERIAC_DATABASE_URL',
  'error AUTH_FORBIDDEN 403',
])('removing "%s" is a break', (line) => {
  const without = current.filter((each) => each !== line)
  expect(findBreaks(current, without)).toEqual([`removed: ${line}`])
})

test('a release records the entry points of the package, without workspaces and internal names', () => {
  const offered = [
    'export celeriac Celeriac#task',
    'export celeriac TaskOptions',
    'export celeriac/client createClient',
    'export celeriac/contracts runSchema',
    'export celeriac/executors ExecutorContext',
    'export celeriac/testing createTestQueue',
    'route GET /api/v1/runs',
  ]
  const hidden = [
    'export @celeriac/broker ExecutorName',
    'export @celeriac/tasks Celeriac',
    'export celeriac createTaskWorker',
    'export celeriac QueueHandle#purgeLimited',
  ]
  expect(current).toEqual(expect.arrayContaining([...offered, ...hidden]))
  expect(omitPrivateExports(root, [...offered, ...hidden])).toEqual(offered)
})

test('a new required field is a break, unless it is inside a new object', () => {
  const required = 'requires POST /api/v1/train application/json.owner'
  const inside = 'requires POST /api/v1/train application/json.budget.hours'
  expect(findBreaks(current, [...current, required, inside])).toEqual([`added: ${required}`])
})
