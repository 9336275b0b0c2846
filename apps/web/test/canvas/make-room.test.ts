import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { countCrossings, makeRoomForEdge, moveClear, placeWired } from '../../src/canvas/layout/make-room.ts'
import { pasteFragment } from '../../src/document/commands/index.ts'
import { ManifestIndex, readDocument } from '../../src/document/document.ts'

const manifests = new ManifestIndex(catalog.all())

/** `rows` draws the operators, one letter each. `n` is the new one, which has no place of its own yet. */
function draw(rows: string, edges: string) {
  const places = rows
    .split('/')
    .flatMap((row, y) => row.split('').map((id, x) => [id, { x: x * 214, y: y * 95 }]))
    .filter(([id]) => id !== '.')
  const rels = {}
  for (const [source, target] of edges.split(' '))
    (rels[source] ??= []).push({ target, source_index: 0, target_index: 0 })
  const details = [['n', { x: 0, y: 0 }], ...places].map(([id, coordinate]) => [
    id,
    { algo_name: 'filter', coordinate },
  ])
  return readDocument({ dag: { operator_rels: rels, operator_details: Object.fromEntries(details) } })
}

function listFaults(document) {
  const all = [...document.operators.values()]
  const yOf = (id) => document.operators.get(id).at.y
  return [
    ...all
      .filter(({ id }) => countCrossings(document, manifests, id) > 0)
      .map(({ id }) => `${id} is crossed`),
    ...all
      .filter((a) =>
        all.some((b) => a !== b && Math.abs(a.at.x - b.at.x) < 184 && Math.abs(a.at.y - b.at.y) < 95),
      )
      .map(({ id }) => `${id} is covered`),
    ...document.edges
      .filter(({ source, target }) => yOf(target) <= yOf(source))
      .map(({ target }) => `${target} is too high`),
  ]
}

test('the check of these tests notices crossed edges', () => {
  expect(listFaults(draw('ab/.cn', 'ac bc an'))).toContain('n is crossed')
})

test.each([
  ['into a chain', 'a/b/c', 'an nb bc'],
  ['into a chain above an unrelated operator', 'a/b/c', 'an nb'],
  ['before one side of a join', 'ab/.c/.d', 'an nc bc cd'],
  ['into one of two branches', 'a/bc/de', 'ab an nc bd ce'],
  ['before both branches', 'a/bc', 'an nb nc'],
  ['as a branch beside a join', 'ab/c', 'ac bc an'],
  ['as a branch between two chains', 'abc/def', 'ad be cf bn'],
  ['as a join of a short and a long chain', 'ab/c/d', 'ac cd dn bn'],
])('an operator that is added %s gets room, and crosses no edge', (_, rows, edges) => {
  expect(listFaults(placeWired(draw(rows, edges), manifests, 'n'))).toEqual([])
})

test('an operator that is wired in by hand moves its target down, unless the DAG runs sideways', () => {
  const edge = { source: 'n', sourcePort: 0, target: 'c', targetPort: 0 }
  expect(listFaults(makeRoomForEdge(draw('.ab/nc/.d', 'an nc bc cd'), edge))).toEqual([])
  const sideways = draw('anc', 'an nc')
  expect(makeRoomForEdge(sideways, edge)).toBe(sideways)
})

test('a copy covers neither its original nor a neighbour', () => {
  const document = draw('na/b', 'nb')
  expect(listFaults(moveClear(document, pasteFragment(document, { fragment: document })))).toEqual([])
})
