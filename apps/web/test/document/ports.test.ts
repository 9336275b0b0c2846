import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { addOperator, connect } from '../../src/document/commands/index.ts'
import { firstFit, fitsWith, type PortEnd } from '../../src/document/ports.ts'
import { canonical, documentOf } from './documents.ts'

const manifests = new Map(catalog.all().map((manifest) => [manifest.algo_name, manifest]))
const document = documentOf(canonical)
const [read, split, logistic, predict, evaluate, gbdt] = [...document.operators.keys()] as [
  string,
  string,
  string,
  string,
  string,
  string,
]
const output = (id: string, port = 0): PortEnd => ({ id, side: 'output', port })
const input = (id: string, port = 0): PortEnd => ({ id, side: 'input', port })

test('a table fits a table, and says which edge would give way', () => {
  expect(fitsWith(document, manifests, output(read))(input(gbdt))).toMatchObject({
    fits: true,
    edge: { source: read, sourcePort: 0, target: gbdt, targetPort: 0 },
    isFittedTable: false,
    replaces: { source: split, sourcePort: 1 },
  })
})

test('a model stands for the table that it was fitted on', () => {
  const spare = addOperator(document, { what: { algorithm: 'algo_local_split_data' }, at: { x: 0, y: 0 } })
  const fit = fitsWith(spare, manifests, output(logistic))(input('split_data'))
  expect(fit).toMatchObject({ fits: true, isFittedTable: true, replaces: null })
})

test('what does not fit says why', () => {
  const from = fitsWith(document, manifests, output(read))
  expect(from(input(read))).toEqual({ fits: false, misfit: { code: 'same_operator' } })
  expect(from(output(split))).toEqual({ fits: false, misfit: { code: 'same_side' } })
  expect(from(input(evaluate, 9))).toEqual({ fits: false, misfit: { code: 'no_such_port' } })
  expect(fitsWith(document, manifests, output(evaluate))(input(split))).toEqual({
    fits: false,
    misfit: { code: 'circle' },
  })
  // Drawn from the input, the same edge closes the same circle.
  expect(fitsWith(document, manifests, input(split))(output(predict))).toEqual({
    fits: false,
    misfit: { code: 'circle' },
  })
  const models = [...manifests.values()].flatMap(({ algo_name, inputs }) =>
    inputs.flatMap(({ index, type }) =>
      type.length === 1 && type[0] === 'Model' ? [{ algo_name, index }] : [],
    ),
  )
  const [model] = models
  if (model === undefined) throw new Error('no algorithm takes a model alone')
  const added = addOperator(document, { id: 'x', what: { algorithm: model.algo_name }, at: { x: 0, y: 0 } })
  expect(fitsWith(added, manifests, output(read))(input('x', model.index))).toEqual({
    fits: false,
    misfit: { code: 'other_type', values: { takes: 'Model', is: 'Table' } },
  })
})

test('a task is joined without ports', () => {
  const added = addOperator(document, { what: { task: 'reports.tell' }, at: { x: 0, y: 0 } })
  const fit = fitsWith(added, manifests, output(evaluate))({ id: 'tell', side: 'input', port: null })
  expect(fit).toMatchObject({ fits: true, edge: { sourcePort: null, targetPort: null } })
  if (!fit.fits) throw new Error('no fit')
  expect(connect(added, fit).edges.at(-1)).toEqual(fit.edge)
})

test('a new operator is wired by the first port that fits, free ones first', () => {
  const added = addOperator(document, { what: { algorithm: 'algo_local_model_predict' }, at: { x: 0, y: 0 } })
  expect(firstFit(added, manifests, { source: gbdt, target: 'predict' })?.edge).toMatchObject({
    sourcePort: 0,
  })
  expect(firstFit(added, manifests, { source: evaluate, target: 'predict' })).toBeNull()
})
