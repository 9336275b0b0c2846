import fc from 'fast-check'
import { expect, test } from 'vitest'
import { orderEdge } from '../../src/document/document.ts'
import { layoutOf } from '../../src/document/layout.ts'
import { explainEdges } from '../../src/graph/edge-meanings.ts'
import { drawRoute, EdgeRouter, sampleCurve } from '../../src/graph/edge-router.ts'
import { operatorSize } from '../../src/graph/graph-data.ts'
import { boundsOfPoints, overlaps } from '../../src/graph/view-window.ts'

const { width, height } = operatorSize
const boxAt = ({ x, y }) => ({ left: x, top: y, right: x + width, bottom: y + height })

/** The outer ends of the handles, as React Flow gives them to an edge. */
const endsOf = (source, target, isSideways = false) =>
  isSideways
    ? {
        from: { x: source.x + width + 6, y: source.y + height / 2 },
        to: { x: target.x - 6, y: target.y + height / 2 },
        isSideways,
      }
    : {
        from: { x: source.x + width / 2, y: source.y + height + 7 },
        to: { x: target.x + width / 2, y: target.y - 7 },
        isSideways,
      }

function passesBehind(router, ends, places) {
  const route = router.route(ends)
  const pieces =
    route === null
      ? sampleCurve(ends).map((point) => boundsOfPoints([point]))
      : route.slice(1).map((corner, at) => boundsOfPoints([route[at], corner]))
  return pieces.some((piece) => places.some((place) => overlaps(boxAt(place), piece)))
}

const column = [0, 1, 2, 3].map((row) => ({ x: 0, y: row * 118 }))

test('an edge keeps its curve while no operator is in the way', () => {
  expect(new EdgeRouter(column).route(endsOf(column[0], column[1]))).toBeNull()
})

test('an edge that skips operators goes around them, from port to port', () => {
  const ends = endsOf(column[0], column[3])
  const router = new EdgeRouter(column)
  const route = router.route(ends)
  expect([route[0], route.at(-1)]).toEqual([ends.from, ends.to])
  expect(passesBehind(router, ends, column)).toBe(false)
  expect(drawRoute(route)[0]).toMatch(/^M92 65L.*Q.*L92 347$/)
})

test('detours from different operators take different lanes', () => {
  const router = new EdgeRouter(column)
  const lanes = [
    endsOf(column[0], column[3]),
    endsOf(column[0], column[2]),
    endsOf(column[1], column[3]),
  ].map((ends) => drawRoute(router.route(ends))[1])
  expect(lanes[2]).not.toBe(lanes[0])
  expect(lanes[2]).not.toBe(lanes[1])
})

test('no edge of a laid-out graph passes behind an operator', () => {
  const links = fc.array(fc.tuple(fc.nat(15), fc.nat(15), fc.boolean()), { minLength: 8, maxLength: 24 })
  fc.assert(
    fc.property(links, (drawn) => {
      const edges = drawn
        .filter(([a, b]) => a !== b)
        .map(([a, b, isSideways]) => ({
          source: `${Math.min(a, b)}`,
          target: `${Math.max(a, b)}`,
          isSideways,
        }))
      const operators = Array.from({ length: 16 }, (_, id) => ({ id: `${id}`, at: null }))
      const places = layoutOf({ operators, edges, size: operatorSize })
      const router = new EdgeRouter([...places.values()])
      const hidden = edges.filter(({ source, target, isSideways }) =>
        passesBehind(router, endsOf(places.get(source), places.get(target), isSideways), [
          ...places.values(),
        ]),
      )
      expect(hidden).toEqual([])
    }),
    { numRuns: 25 },
  )
})

test('an edge whose port another operator covers keeps its curve', () => {
  const heap = [column[0], { x: 10, y: 40 }, column[2]]
  expect(new EdgeRouter(heap).route(endsOf(heap[0], heap[2]))).toBeNull()
})

test('conditions and references are found on the edges along which they read', () => {
  const data = { source: 'train', sourcePort: 0, target: 'deploy', targetPort: 0 }
  const implied = { ...orderEdge('count', 'deploy'), isImplied: true }
  const operators = [
    ...['train', 'count', 'my-check'].map((id) => ({ id })),
    {
      id: 'deploy',
      condition: `"my-check.auc" > 0.8 AND train.rows > 9 AND parameters.x = 'count.rows'`,
      references: ['count.rows', 'count.day', 'train.rows'],
    },
  ]
  const { edges, meanings } = explainEdges(
    { operators, edges: [data, implied] },
    new Set(operators.map(({ id }) => id)),
  )
  expect(edges.map((edge) => [edge.source, meanings.get(edge)])).toEqual([
    ['train', { values: ['rows'] }],
    ['count', { values: ['rows', 'day'] }],
    ['my-check', { isCondition: true, isAdded: true }],
  ])
})
