import fc from 'fast-check'
import { expect, test } from 'vitest'
import { mergeDocuments } from '../../src/merge/merge-documents.ts'
import { documentOf, opened } from './documents.ts'

/** A document is printed from numbered cells, so the expected result needs none of the editor's code. 0 is the base. */
function print(cells: Record<number, number>): string {
  const at = (cell: number) => cells[cell] ?? 0
  const when = (cell: number, text: string) => (at(cell) === 0 ? '' : text)
  const unless = (cell: number, text: string) => (at(cell) === 0 ? text : '')
  const added = (cell: number) =>
    when(cell, `    # about new${cell}\n    new${cell}: { algo_name: sql, params: { n: ${at(cell)}.0 } }\n`)
  return `# The preface stays.
name: merged
${when(0, `timeout: ${at(0)}\n`)}${when(1, `priority: ${at(1)}\n`)}dag:
  operator_rels:
    a: [b${unless(2, ', old')}${when(3, ', new3')}${when(4, ', new4')}]
${unless(5, '    b: [c]\n')}  operator_details:
    a: { algo_name: sql, params: { x: ${at(6)}.0, y: ${at(7)}.0 } }${when(8, ` # remark ${at(8)}`)}
    b:
      algo_name: python
      params:
        code: |
          first = ${at(9)}
          second = ${at(10)} # in code
          middle = 0
${when(11, `          third = ${at(11)}\n`)}          end = 1.0
${unless(2, '    old: { algo_name: sql }\n')}    c: { algo_name: sql }
${added(3)}${added(4)}`
}

const bundles = new Map()
const store = (files: object) => {
  const id = String(bundles.size).padStart(64, 'a')
  bundles.set(id, files)
  return id
}
const deps = {
  manifests: new Map(),
  readBundle: async (id: string) => bundles.get(id),
  storeBundle: async (files: object) => store(files),
}
async function merge(base: string, mine: string, theirs: string, side: 'mine' | 'theirs' = 'mine') {
  const { conflicts } = await mergeDocuments({ base, mine, theirs }, {}, deps)
  const choices = Object.fromEntries(conflicts.map(({ id }) => [id, side]))
  const { text } = await mergeDocuments({ base, mine, theirs }, choices, deps)
  return { text: text!, conflicts }
}
function meaningOf(text: string) {
  const data = opened(text).data
  const edges = documentOf(text).edges.map(({ source, target }) => `${source} ${target}`)
  return { ...data, dag: data.dag.operator_details, edges: edges.toSorted() }
}
const cellsOf = (owners: string[], side: string, value: number) =>
  Object.fromEntries(owners.flatMap((owner, at) => ([side, 'both'].includes(owner) ? [[at, value]] : [])))
const ownersOf = (...owners: string[]) =>
  fc.array(fc.constantFrom(...owners), { minLength: 12, maxLength: 12 })
const seeded = { seed: 17, numRuns: 300 }

test('edits of different parts merge to the document with both, with its comments and floats', () =>
  fc.assert(
    fc.asyncProperty(ownersOf('nobody', 'mine', 'theirs'), async (owners) => {
      const [mine, theirs] = [cellsOf(owners, 'mine', 1), cellsOf(owners, 'theirs', 2)]
      const { text, conflicts } = await merge(print({}), print(mine), print(theirs))
      const both = print({ ...mine, ...theirs })
      expect(conflicts).toEqual([])
      expect(meaningOf(text)).toEqual(meaningOf(both))
      expect(text.match(/#.*|\d\.0/g)!.toSorted()).toEqual(both.match(/#.*|\d\.0/g)!.toSorted())
    }),
    seeded,
  ))

test('an edit gives way only to a choice', () =>
  fc.assert(
    fc.asyncProperty(ownersOf('nobody', 'mine', 'theirs', 'both'), async (owners) => {
      // Neighbouring lines of code form one conflict.
      if (owners.slice(9).includes('both')) owners.fill('both', 9)
      const [mine, theirs] = [cellsOf(owners, 'mine', 1), cellsOf(owners, 'theirs', 2)]
      const wanted = { mine: { ...theirs, ...mine }, theirs: { ...mine, ...theirs } }
      for (const side of ['mine', 'theirs'] as const) {
        const { text } = await merge(print({}), print(mine), print(theirs), side)
        expect(meaningOf(text)).toEqual(meaningOf(print(wanted[side])))
        for (const remark of (print(mine) + print(theirs)).match(/# remark.*/g) ?? [])
          expect(text).toContain(remark)
      }
    }),
    seeded,
  ))

test.each([
  ['an edit', print({}).replace('old: { algo_name: sql', 'old: { retries: 2, algo_name: sql')],
  ['a new edge', print({}).replace('b: [c]', 'b: [c, old]')],
])('deleting an operator conflicts with %s, and its edges follow the choice', async (_, theirs) => {
  const sides = { mine: print({ 2: 1 }), theirs }
  for (const side of ['mine', 'theirs'] as const) {
    const { text, conflicts } = await merge(print({}), sides.mine, theirs, side)
    expect(conflicts).toMatchObject([{ kind: 'deleted', place: 'old' }])
    expect(meaningOf(text)).toEqual(meaningOf(sides[side]))
  }
})

const wired = (source: string) =>
  `dag:\n  operator_rels: {${source && `${source}: [{ target: c, target_index: 0 }]`}}\n  operator_details: { a: {}, b: {}, c: {} }\n`

test('two edges into one port conflict', async () => {
  const { text, conflicts } = await merge(wired(''), wired('a'), wired('b'), 'theirs')
  expect(conflicts).toMatchObject([{ kind: 'port' }])
  expect(meaningOf(text).edges).toEqual(['b c'])
})

test('a key that both add in different places is written once', async () => {
  const { text } = await merge(wired(''), `cache: true\n${wired('')}`, `${wired('')}cache: true\n`)
  expect(text.match(/cache/g)).toHaveLength(1)
})

const bundled = (files: object) =>
  `dag: { operator_details: { a: { algo_name: python, params: { bundle: ${store(files)} } } } }`

test('different lines and files of a bundle merge into a new bundle', async () => {
  const { text, conflicts } = await merge(
    bundled({ 'a.py': 'a\nb\n', 'gone.py': '' }),
    bundled({ 'a.py': 'A\nb\n' }),
    bundled({ 'a.py': 'a\nB\n', 'gone.py': '', 'new.py': 'n' }),
  )
  expect(conflicts).toEqual([])
  expect(bundles.get(meaningOf(text).dag.a.params.bundle)).toEqual({ 'a.py': 'A\nB\n', 'new.py': 'n' })
})

const noted = (notes: string) => `${wired('')}${notes && `  params: { sticky_notes: { ${notes} } }\n`}`

test.each([
  ['', 'a: { text: mine }', 'a: { text: theirs }', [{ text: 'mine' }, { text: 'theirs' }]],
  ['a: { text: old }', '', 'a: { text: old }, b: { text: new }', [{ text: 'new' }]],
  ['a: { text: old, x: 1 }', 'a: { text: new, x: 1 }', 'a: { text: old, x: 2 }', [{ text: 'new', x: 2 }]],
])('notes on the canvas merge: "%s", "%s" and "%s"', async (base, mine, theirs, wanted) => {
  const { text, conflicts } = await merge(noted(base), noted(mine), noted(theirs))
  const notes = Object.values(opened(text).data.dag.params.sticky_notes)
  expect([conflicts, notes.toSorted((a, b) => a.text.localeCompare(b.text))]).toEqual([[], wanted])
})

test('a line that is added to a deleted block conflicts', async () => {
  const { conflicts } = await merge(
    bundled({ 'a.py': 'if a:\n  b\nif debug:\n  c\n' }),
    bundled({ 'a.py': 'if a:\n  b\n' }),
    bundled({ 'a.py': 'if a:\n  b\nif debug:\n  c\n  d\n' }),
  )
  expect(conflicts).toMatchObject([{ kind: 'lines', mine: null }])
})

test('new operators keep their place, style and comments when both sides add the same key elsewhere', async () => {
  const base = 'dag:\n  operator_details:\n    split:\n      algo_name: split\n      retries: 1\n'
  const first = "    # Finance signs\n    sign: { wait: { approval: { message: 'Go?' } } } # today\n"
  const last = '    # Cool down\n    pause: { wait: 1m }\n'
  const mine = `${base}      params:\n        test: 0.25\n${last}`
  const theirs = base
    .replace('    split:', `${first}$&`)
    .replace('      retries', '      params: { test: 0.3 }\n$&')
  expect((await merge(base, mine, theirs)).text).toBe(theirs.replace('0.3', '0.25') + last)
  expect((await merge(base, mine, theirs, 'theirs')).text).toBe(theirs + last)
})
