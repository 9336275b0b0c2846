/** Checks `promises.yaml`, which ties each promise of the manual to the tests that prove it. */
import { load } from 'js-yaml'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { classify } from '../../scripts/test/selection.mjs'
import { root } from '../support/processes.ts'

const read = (path) => readFileSync(join(root, path), 'utf8')
const { pages, elsewhere } = load(read('test/docs/promises.yaml'))

/** Lists the paragraphs, list items and table rows of a page as plain text, up to its generated end. */
const listPassages = (markdown) =>
  markdown
    .replace(/^<!-- `npm run docs:reference` writes the rest[^]*/m, '')
    .replaceAll(/^```[^]*?^```$|^#.*|^\|.*\n\| *:?-.*/gm, '')
    .split(/\n\n|^ *(?:[-|]|\d+\.) /m)
    .map((text) =>
      text
        .replaceAll(/\]\([^)]*\)|[[*`]/g, '')
        .replaceAll(/\s+/g, ' ')
        .trim(),
    )
    .filter((text) => text !== '')

function findPageFaults(markdown, { promises, advice }) {
  const passages = listPassages(markdown)
  const openings = [...advice, ...promises.flatMap(({ says, tests }) => (tests?.length > 0 ? says : []))]
  return [
    ...passages
      .filter((text) => !openings.some((opening) => text.startsWith(opening)))
      .map((text) => `has no test: ${text}`),
    ...openings
      .filter((opening) => passages.filter((text) => text.startsWith(opening)).length !== 1)
      .map((opening) => `must open exactly one passage: ${opening}`),
  ]
}

/** A title follows `test(`, `it(`, `describe(`, or the table of `test.each`. */
const titlePattern =
  /(?:^ *(?:test|it|describe)(?:\.concurrent)?|\))\(\s*(['"`])(?<title>.+?)\1,|^def (?<name>test_\w+)\(/gm

function findTestFaults(reference) {
  const [, file, title] = /^(\S+)(?: > (.+))?$/.exec(reference)
  if (!['default', 'ci'].includes(classify(file)?.tier)) return [`does not run in CI: ${file}`]
  if (!existsSync(join(root, file))) return [`does not exist: ${file}`]
  if (title === undefined) return []
  const titles = [...read(file).matchAll(titlePattern)].map(({ groups }) => groups.title ?? groups.name)
  return titles.includes(title) ? [] : [`is not a test: ${reference}`]
}

test.each([
  'docs/guarantees.md',
  'docs/reference/messages.md',
  'docs/operations/security.md',
  'docs/reference/security.md',
  'docs/reference/task-behavior.md',
])('promises.yaml covers all of %s', (page) => {
  expect(findPageFaults(read(page), pages[page])).toEqual([])
})

test('every test in promises.yaml exists and runs in CI', () => {
  const entries = [...Object.values(pages).flatMap(({ promises }) => promises), ...elsewhere]
  expect(entries.filter(({ tests }) => !(tests?.length > 0))).toEqual([])
  expect(entries.flatMap(({ tests }) => tests).flatMap(findTestFaults)).toEqual([])
})

test('the check finds promises without tests, and entries without promises', () => {
  const page = '# Title\n\nA paragraph.\n\n- **Tested**\n- An item\n\n| Head |\n| ---- |\n| A row |\n'
  const promises = [
    { says: ['Tested', 'Deleted'], tests: ['a test'] },
    { says: ['An item'], tests: [] },
  ]
  expect(findPageFaults(page, { promises, advice: [] })).toEqual([
    'has no test: A paragraph.',
    'has no test: An item',
    'has no test: A row |',
    'must open exactly one passage: Deleted',
  ])
})

test.each([
  ['test/e2e/data/large.slow.ts > a title', 'does not run in CI'],
  ['packages/operators/tests_spark/test_read_slow.py > test_it', 'does not run in CI'],
  ['test/e2e/data/large.slow.ts', 'does not run in CI'],
  ['test/docs/absent.test.ts > a title', 'does not exist'],
  ['test/docs/absent.test.ts', 'does not exist'],
  ['test/docs/promises.test.ts > the check finds', 'is not a test'],
])('the check says that "%s" %s', (reference, fault) => {
  expect(findTestFaults(reference)).toEqual([expect.stringContaining(fault)])
})
