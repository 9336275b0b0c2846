import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { listLikelyNext } from '../../src/canvas/palette/add-sources.ts'
import { wireAdded, wireThrough } from '../../src/canvas/palette/add-wiring.ts'
import { findEntries, idOfEntry } from '../../src/canvas/palette/palette-entries.ts'
import { addOperator } from '../../src/document/commands/index.ts'
import { emptyDocumentWith, ManifestIndex, readDocument } from '../../src/document/document.ts'

const manifests = new ManifestIndex(catalog.all())

/** Adds each algorithm below the one before it. `a<b` selects b first, and `a<b.1` starts at that port. */
function build(clicks: string) {
  let document = emptyDocumentWith(manifests)
  let last: string | undefined
  for (const click of clicks.split(' ')) {
    const [id = '', only = last, port] = click.split(/[<.]/)
    const place = {
      at: null,
      ...(port && { from: { operator: only!, side: 'out' as const, index: Number(port) } }),
    }
    const what = id === 'approval' ? { flow: 'approval' as const } : { algorithm: id }
    document = wireAdded(addOperator(document, { what, id, at: { x: 0, y: 0 } }), manifests, {
      id,
      only,
      place,
    })
    last = id
  }
  return { document, last }
}

test.each([
  ['split gbdt predict', 'gbdt.0 split.1'],
  ['split gbdt predict<split', 'gbdt.0 split.1'],
  ['split gbdt predict<read_file', 'gbdt.0 split.1'],
  ['split gbdt predict<gbdt.0', 'gbdt.0 split.1'],
  ['split gbdt predict<split.1', 'gbdt.0 split.1'],
  ['split gbdt predict<split.0', 'gbdt.0 split.0'],
  ['split one_hot gbdt predict<one_hot', 'gbdt.0 split.1'],
  ['split predict', 'split.1'],
  ['split gbdt hist_gbdt<split predict<split', 'split.1'],
  ['split gbdt<split.1 predict<split', 'gbdt.0'],
  ['split sql gbdt predict', 'gbdt.0'],
  ['split gbdt sql<split.1 predict', 'gbdt.0 sql.0'],
  ['gbdt predict', 'gbdt.0'],
  ['gbdt predict<read_file', 'gbdt.0'],
  ['gbdt read_sql predict', 'gbdt.0 read_sql.0'],
  ['load_model predict<read_file', 'load_model.0 read_file.0'],
  ['split gbdt predict evaluate<gbdt', 'predict.0'],
  ['split hist_gbdt predict evaluate deploy', 'evaluate.0 hist_gbdt.0'],
  ['split hist_gbdt predict evaluate deploy<hist_gbdt', 'evaluate.0 hist_gbdt.0'],
  ['split gbdt predict evaluate hist_gbdt<gbdt deploy', 'hist_gbdt.0'],
  ['compare_models deploy', 'compare_models.0 compare_models.1'],
  ['split compare_models predict evaluate deploy<compare_models', 'compare_models.0 evaluate.0'],
  ['gbdt approval deploy', 'approval.null gbdt.0'],
  ['gbdt approval check_sql deploy', 'check_sql.null gbdt.0'],
  ['split gbdt predict<split.0 evaluate deploy<gbdt', 'gbdt.0'],
  ['join', 'read_file.0'],
])('after read_file %s, the last one is fed by %s', (clicks, sources) => {
  const { document, last } = build(`read_file ${clicks}`)
  const edges = document.edges.filter(({ target }) => target === last)
  expect(
    edges
      .map(({ source, sourcePort }) => `${source}.${sourcePort}`)
      .toSorted()
      .join(' '),
  ).toBe(sources)
})

test.each([
  ['split', 0, 'hist_gbdt'],
  ['split', 1, 'predict'],
  ['predict', 0, 'eval'],
])('the first offer at %s.%i is %s', (operator, index, name) => {
  const { document } = build('read_file split gbdt predict')
  const likely = listLikelyNext({ document, manifests }, { operator, index })
  const [first] = findEntries(manifests, { search: '', wanted: { takes: 'Table', likely } })
  expect(idOfEntry(first!)).toBe(`algo_local_model_${name}`)
})

test('an operator from a heading takes over all edges of its table', () => {
  const right = [{ target: 'join', target_index: 1 }, 'sort']
  const names = { left: 'read_file', right: 'read_file', join: 'join', sort: 'sort', trim: 'trim_text' }
  const details = Object.fromEntries(Object.entries(names).map(([id, name]) => [id, { algo_name: name }]))
  const document = readDocument(
    {
      dag: {
        operator_rels: { left: [{ target: 'join', target_index: 0 }], right },
        operator_details: details,
      },
    },
    emptyDocumentWith(manifests),
  )
  const edges = document.edges.filter(({ source }) => source === 'right')
  const wired = wireThrough(document, { id: 'trim', from: { operator: 'right', index: 0 }, edges })
  expect(
    wired.edges.map(({ source, target, targetPort }) => `${source} ${target}.${targetPort}`).toSorted(),
  ).toEqual(['left join.0', 'right trim.0', 'trim join.1', 'trim sort.0'])
})

test.each([
  ['read_sql join', ['read_file', 'read_sql']],
  ['read_sql sort<read_file join', ['sort', 'read_sql']],
  ['read_sql read_predictions join', ['read_predictions', undefined]],
  ['split join', ['split', undefined]],
])('after read_file %s, the left and right tables are %j', (clicks, sides) => {
  const edges = build(`read_file ${clicks}`).document.edges.filter(({ target }) => target === 'join')
  expect([0, 1].map((port) => edges.find(({ targetPort }) => targetPort === port)?.source)).toEqual(sides)
})
