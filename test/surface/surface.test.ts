import { builtinAlgorithmsDir, loadAlgorithms } from '@celeriac/runtime'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { describeSurface, findBreaks, omitUndocumented, releasedFile } from './surface.ts'

const root = join(import.meta.dirname, '..', '..')
const current = await describeSurface(root)
const released = readFileSync(releasedFile, 'utf8')
  .trimEnd()
  .split('\n')
  .filter((line) => !/^(#|python) /.test(line))

test('everything that the manual of the last release shows still exists', () => {
  const advice =
    'If users gain from the break, delete each removed line from test/surface/released.txt, add each added one, and put the upgrade step in CHANGELOG.md'
  expect(findBreaks(released, current), advice).toEqual([])
})

test('workers of the last release are sent no default of a parameter that they would refuse', async () => {
  const known = new Set(released)
  const unknown = (await loadAlgorithms([builtinAlgorithmsDir()]))
    .all()
    .filter(({ algo_name: name }) => known.has(`algorithm ${name}`))
    .flatMap(({ algo_name: name, params }) =>
      Object.entries(params.properties)
        .filter(([, spec]) => spec.default !== undefined && !spec['x-omit-default'] && !spec['x-ui'])
        .map(([param]) => `accepts ${name} params.${param}`),
    )
    .filter((line) => !known.has(line))
  expect(unknown).toEqual([])
})

test.each([
  'export celeriac Celeriac#task',
  'route GET /api/v1/runs',
  'returns GET /api/v1/runs/{id} 200.submitted_by',
  'flag worker --queues',
  'setting scheduler CELERIAC_DATABASE_URL',
  'error AUTH_FORBIDDEN 403',
])('removing "%s" is a break', (line) => {
  const without = current.filter((each) => each !== line)
  expect(findBreaks(current, without)).toEqual([`removed: ${line}`])
})

test('a release records only the exports that the manual names', () => {
  const offered = [
    'export celeriac Celeriac#task',
    'export celeriac TaskOptions',
    'export celeriac/client createClient',
    'export celeriac/contracts runSchema',
    'export celeriac/executors ExecutorContext',
    'export celeriac/testing createTestQueue',
    'route GET /api/v1/runs',
  ]
  const hidden = ['export celeriac/contracts instantSchema']
  expect(current).toEqual(expect.arrayContaining([...offered, ...hidden]))
  expect(omitUndocumented(root, [...offered, ...hidden])).toEqual(offered)
})

test('a new required field is a break, unless it is inside a new object', () => {
  const required = 'requires POST /api/v1/train application/json.owner'
  const inside = 'requires POST /api/v1/train application/json.budget.hours'
  expect(findBreaks(current, [...current, required, inside])).toEqual([`added: ${required}`])
})
