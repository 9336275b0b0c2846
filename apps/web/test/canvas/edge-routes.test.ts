import fc from 'fast-check'
import { expect, test } from 'vitest'
import { orderEdge } from '../../src/document/document.ts'
import { layoutOf } from '../../src/document/layout.ts'
import { arrangePorts } from '../../src/graph/arrange-ports.ts'
import { explainEdges } from '../../src/graph/edge-meanings.ts'
import { drawRoute, EdgeRouter, sampleCurve } from '../../src/graph/edge-router.ts'
import { measureBox, measurePorts } from '../../src/graph/geometry.ts'
import { operatorSize } from '../../src/graph/graph-data.ts'
import { boundsOfPoints, grownBy, overlaps } from '../../src/graph/view-window.ts'

const shapeAt = (at, [inputs, outputs] = [1, 1]) => ({
  at,
  inputs: Array.from({ length: inputs }),
  outputs: Array.from({ length: outputs }),
})

/** The outer ends of the handles, as React Flow gives them to an edge. */
function endsOf(source, target, isSideways = false, port = 0) {
  if (isSideways) {
    const [a, b] = [measureBox(source.at), measureBox(target.at)]
    return {
      from: { x: a.right + 6, y: (a.top + a.bottom) / 2 },
      to: { x: b.left - 6, y: (b.top + b.bottom) / 2 },
      isSideways,
    }
  }
  const a = measurePorts(source, 'outputs')[port % source.outputs.length]
  const b = measurePorts(target, 'inputs')[(port >> 2) % target.inputs.length]
  return {
    from: { x: (a.left + a.right) / 2, y: a.bottom },
    to: { x: (b.left + b.right) / 2, y: b.top },
    isSideways,
  }
}

/** Whether the edge passes behind an operator, or within 4 pixels of a port that is not its own. */
function passesBehind(router, ends, shapes) {
  const route = router.route(ends)
  const pieces =
    route === null
      ? sampleCurve(ends).map((point) => boundsOfPoints([point]))
      : route.slice(1).map((corner, at) => boundsOfPoints([route[at], corner]))
  const obstacles = shapes
    .flatMap((shape) => [...measurePorts(shape, 'inputs'), ...measurePorts(shape, 'outputs')])
    .map((box) => grownBy(box, 4))
    .filter((box) => ![ends.from, ends.to].some((end) => overlaps(box, boundsOfPoints([end]))))
    .concat(shapes.map(({ at }) => measureBox(at)))
  return pieces.some((piece) => obstacles.some((box) => overlaps(box, piece)))
}

const column = [0, 1, 2, 3].map((row) => shapeAt({ x: 0, y: row * 118 }))

test('an edge keeps its curve while no operator is in the way', () => {
  expect(new EdgeRouter(column).route(endsOf(column[0], column[1]))).toBeNull()
})

test('an edge that skips operators goes around them, from port to port', () => {
  const ends = endsOf(column[0], column[3])
  const router = new EdgeRouter(column)
  const route = router.route(ends)
  expect([route[0], route.at(-1)]).toEqual([ends.from, ends.to])
  expect(passesBehind(router, ends, column)).toBe(false)
  expect(drawRoute(route)[0]).toMatch(/^M144 55L.*Q.*L144 272$/)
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

test.each(['laid-out graph', 'column'])('no edge of a %s passes an operator or another port', (kind) => {
  const count = fc.integer({ min: 1, max: 4 })
  const ports = fc.array(fc.tuple(count, count), { minLength: 16, maxLength: 16 })
  const links = fc.array(fc.tuple(fc.nat(15), fc.nat(15), fc.boolean()), { minLength: 8, maxLength: 24 })
  fc.assert(
    fc.property(links, ports, (drawn, counts) => {
      const edges = drawn
        .filter(([a, b]) => a !== b)
        .map(([a, b, isSideways]) => ({
          source: `${Math.min(a, b)}`,
          target: `${Math.max(a, b)}`,
          isSideways,
        }))
      const operators = Array.from({ length: 16 }, (_, id) => ({ id: `${id}`, at: null }))
      const places = layoutOf({ operators, edges, size: operatorSize })
      const shapes = counts.map((own, id) =>
        shapeAt(kind === 'column' ? { x: 0, y: 95 * id } : places.get(`${id}`), own),
      )
      const router = new EdgeRouter(shapes)
      const hidden = edges.filter(({ source, target, isSideways }, port) =>
        passesBehind(router, endsOf(shapes[source], shapes[target], isSideways, port), shapes),
      )
      expect(hidden).toEqual([])
    }),
    { numRuns: 25, ...(kind === 'column' && { seed: 16 }) },
  )
})

test.each([0, 1])('the edges around a trainer on output %i of a split do not cross', (port) => {
  const edges = [
    { source: 'split', sourcePort: port, target: 'train', targetPort: 0 },
    { source: 'split', sourcePort: 1 - port, target: 'predict', targetPort: 0 },
    { source: 'train', sourcePort: 0, target: 'predict', targetPort: 1 },
  ]
  const ports = ['Table', 'Model'].map((type, index) => ({ index, types: [type] }))
  const operators = ['split', 'train', 'predict'].map((id) => ({
    id,
    at: null,
    inputs: ports,
    outputs: ports,
  }))
  const places = layoutOf({ operators, edges, size: operatorSize })
  const [, train, predict] = arrangePorts({
    operators: operators.map((each) => ({ ...each, at: places.get(each.id) })),
    edges,
  })
  expect(train.at.x < predict.at.x).toBe(port === 0)
  expect(predict.inputs[port].types).toEqual(['Model'])
})

test('an edge whose port another operator covers keeps its curve', () => {
  const heap = [column[0], shapeAt({ x: 10, y: 40 }), column[2]]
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
