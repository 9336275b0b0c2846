import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'
import { invariants } from '../src/invariants/violation.ts'

const root = join(import.meta.dirname, '..', '..', '..')
const page = readFileSync(join(root, 'docs', 'contributing', 'simulation.md'), 'utf8')

/** The first column of the page's table under this heading. */
function namesUnder(heading: string): string[] {
  const [section = ''] = page.split(`## ${heading}\n`).slice(1).join('').split('\n## ')
  return [...section.matchAll(/^\| `([^`]+)`/gm)].map(([, name = '']) => name)
}

test('the page lists the invariants that are checked', () => {
  expect(namesUnder('What must always hold').toSorted()).toEqual(Object.keys(invariants).toSorted())
})

const load = (name: string): Promise<unknown> =>
  import(pathToFileURL(join(root, 'test', 'simulation', name)).href)
const { mutations } = (await load('mutations.mjs')) as { mutations: readonly { name: string }[] }
const { pointsInSources, faultsOfPoints } = (await load('mutation-points.mjs')) as {
  pointsInSources: () => string[]
  faultsOfPoints: (found: readonly string[]) => string[]
}

test('the page lists the bugs that are planted', () => {
  expect(namesUnder('Planted bugs').toSorted()).toEqual(mutations.map(({ name }) => name).toSorted())
})

// Whoever changes the sources hears of it here, and not from the long run that plants them.
test('the sources have each mutation point once', () => {
  expect(faultsOfPoints(pointsInSources())).toEqual([])
})

test('a mutation point that is lost, doubled or misspelt is named', () => {
  const others = pointsInSources().filter((name) => name !== 'no-fence')
  expect(faultsOfPoints([...others, 'no-scan', 'no-fense'])).toEqual([
    '"// mutation point: no-fence" occurs 0 times instead of once',
    '"// mutation point: no-scan" occurs 2 times instead of once',
    'no mutation uses the point no-fense',
  ])
})
