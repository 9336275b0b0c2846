import { builtinAlgorithmsDir, loadAlgorithms } from '@celeriac/runtime'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { releases } from '../upgrade/releases.ts'
import { describeSurface, findBreaks } from './surface.ts'

const current = await describeSurface(join(import.meta.dirname, '..', '..'))
const folder = join(import.meta.dirname, 'released')
const readSurface = (version) =>
  readFileSync(join(folder, `${version}.txt`), 'utf8')
    .trimEnd()
    .split('\n')

test('the list of releases and the recorded surfaces agree', () => {
  expect(new Set(readdirSync(folder))).toEqual(new Set(releases.map(({ version }) => `${version}.txt`)))
})

test.each(releases)('the public surface of $version still exists', ({ version }) => {
  const released = readSurface(version).filter((line) => !line.startsWith('python '))
  expect(findBreaks(released, current)).toEqual([])
})

test.each(releases)(
  'workers of $version are sent no default of a parameter that they would refuse',
  async ({ version }) => {
    const released = new Set(readSurface(version))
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

test('a new required field is a break, unless it is inside a new object', () => {
  const required = 'requires POST /api/v1/train application/json.owner'
  const inside = 'requires POST /api/v1/train application/json.budget.hours'
  expect(findBreaks(current, [...current, required, inside])).toEqual([`added: ${required}`])
})
