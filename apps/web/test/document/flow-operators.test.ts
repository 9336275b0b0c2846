import type { JsonObject } from '@celeriac/core'
import { expect, test } from 'vitest'
import { catalog, findings, parsed } from '../../../../packages/dag/test/document/documents.ts'
import { findEntries } from '../../src/canvas/palette/palette-entries.ts'
import * as commands from '../../src/document/commands/index.ts'
import {
  type DagDocument,
  emptyDocumentWith,
  ManifestIndex,
  manifestOf,
  orderEdge,
  readDocument,
} from '../../src/document/document.ts'
import { flowKinds } from '../../src/document/flow-operators.ts'
import { copyFragment } from '../../src/document/fragment.ts'
import { firstFit } from '../../src/document/ports.ts'
import { changeText } from '../../src/document/text-document.ts'
import { completeReference, referenceChoices } from '../../src/forms/reference-choices.ts'
import { documentOf, opened } from './documents.ts'

const text = `timeout: 2h # whole run
schedule: 15m
parameters: { model: a }
dag:
  operator_rels:
    per_shop: [summary]
  operator_details:
    list: { task: shops.list }
    pause: { wait: 10m } # short
    morning: { wait: { until: '\${{ run.due_date }} 06:00', timezone: Europe/Berlin } }
    arrived: { wait: { file: /inbox/a.csv, every: 1m }, timeout: 6h, on_timeout: skip }
    loaded: { wait: { sql: SELECT 1, connection: shop } }
    ask: { wait: approval }
    sign_off: { wait: { approval: { role: admin, message: 'Of \${{ operators.list.count }}?' } } }
    once: { run: train-shop }
    per_shop: { run: { dag: train-shop, output: fit }, for_each: '\${{ operators.list.shops }}', max_active: 8 }
    summary: { algo_name: describe, allow_failure: true }
    dbt: { command: { connection: dbt, args: [run, 'x$\${{ operators.list.a }}'] } }
    ping: { http: { connection: crm, body: { ids: ['\${{ operators.list.shops }}'] } }, depends_on: [list] }
    release: { task: cluster.stop, trigger_rule: finally }
`
const manifests = new ManifestIndex(catalog.all())
const empty = emptyDocumentWith(manifests)
const document = readDocument(opened(text).data, empty)
const textOf = ({ data }: DagDocument, from = text): string => changeText(opened(from), data).document.text
const edgesOf = ({ edges }: DagDocument): string[] =>
  edges.map(
    ({ source, target, sourcePort, isImplied }) =>
      `${source} ${target} ${isImplied ? 'implied' : sourcePort}`,
  )

test('the canvas draws the edges that the server plans, those of references included', () => {
  expect(edgesOf(document)).toEqual([
    'per_shop summary 0',
    'list ping null',
    'list sign_off implied',
    'list per_shop implied',
  ])
  const { operators } = parsed(text).plan
  const planned = operators
    .filter(({ id }) => id !== 'release')
    .flatMap(({ id, upstream }) => upstream.map((ordinal) => `${operators[ordinal]!.id} ${id}`))
  expect(document.edges.map(({ source, target }) => `${source} ${target}`).toSorted()).toEqual(
    planned.toSorted(),
  )
})

test('each way of writing a flow operator gets its form, and only a run has a port', () => {
  const flows = [...document.operators.values()].filter(({ flow }) => flow !== null)
  expect(flows.map(({ flow }) => flow).join(' ')).toBe(
    'duration time file sql approval approval run run command http',
  )
  const withPorts = flows.filter((operator) => manifestOf(manifests, operator)!.outputs.length > 0)
  expect(withPorts.map(({ id }) => id)).toEqual(['once', 'per_shop'])
})

test('writing every field back, or moving an operator there and back, leaves the text unchanged', () => {
  let same = document
  for (const { id, params } of document.operators.values())
    for (const [name, value] of Object.entries(params)) same = commands.setParam(same, { id, name, value })
  expect(textOf(same)).toBe(text)
  const renamed = commands.renameOperator(document, { from: 'list', to: 'all' })
  expect(textOf(commands.renameOperator(renamed, { from: 'all', to: 'list' }), textOf(renamed))).toBe(text)
})

test.each([
  ['pause', 'for', '1h', 'wait: 10m', 'wait: 1h'],
  ['once', 'dag', 'other', 'run: train-shop', 'run: other'],
  ['once', 'output', 'fit', 'run: train-shop', 'run: { dag: train-shop, output: fit }'],
  ['ask', 'role', 'admin', 'wait: approval', 'wait: { approval: { role: admin } }'],
  ['arrived', 'every', undefined, '/inbox/a.csv, every: 1m', '/inbox/a.csv'],
  ['arrived', 'file', undefined, '/inbox/a.csv', "''"],
])('setting %s.%s to %s changes only that place', (id, name, value, before, after) => {
  const changed = commands.setParam(document, { id, name, value })
  expect(textOf(changed)).toBe(text.replace(before, after))
  expect(changed.operators.get(id)?.flow).toBe(document.operators.get(id)?.flow)
})

test('references follow an operator that is renamed or copied, and escaped braces stay', () => {
  expect(textOf(commands.renameOperator(document, { from: 'list', to: 'all' }))).toBe(
    text
      .replace('    list:', '    all:')
      .replace('[list]', '[all]')
      .replaceAll(/operators\.list(?!\.a )/g, 'operators.all'),
  )
  const pasted = commands.pasteFragment(document, {
    fragment: documentOf(copyFragment(document, ['list', 'per_shop'])),
  })
  expect(pasted.operators.get('per_shop_2')?.details['for_each']).toBe('${{ operators.list_2.shops }}')
})

test('an edge comes and goes with its reference, and can be written out', () => {
  const added = commands.setParam(document, { id: 'dbt', name: 'args', value: ['${{ operators.ask.by }}'] })
  expect(edgesOf(added)).toContain('ask dbt implied')
  expect(edgesOf(commands.setParam(added, { id: 'dbt', name: 'args', value: undefined }))).toEqual(
    edgesOf(document),
  )
  const edge = { source: 'ask', target: 'dbt', sourcePort: null, targetPort: null }
  expect(edgesOf(commands.connect(added, { edge })).filter((each) => each.startsWith('ask'))).toEqual([
    'ask dbt null',
  ])
})

test('the palette offers each kind once, and its required fields make a valid operator', () => {
  const entries = findEntries(manifests, { search: '' })
  expect(entries.flatMap((entry) => (entry.kind === 'flow' ? entry.flow : []))).toEqual(flowKinds)
  expect(findEntries(manifests, { search: 'wait file' }).map(({ kind }) => kind)).toEqual(['flow'])
  let built = empty
  for (const flow of flowKinds) {
    built = commands.addOperator(built, { what: { flow }, id: flow, at: { x: 0, y: 0 } })
    const { params } = manifestOf(manifests, built.operators.get(flow))!
    for (const name of params['required'] as string[])
      built = commands.setParam(built, {
        id: flow,
        name,
        value: { for: '5m', until: '2030-01-01 06:00' }[name] ?? 'a',
      })
  }
  expect(findings(textOf(built, ''))).toEqual([])
})

test('a schedule keeps its times when it is made to wait for the previous run', () => {
  const held = commands.setAfter(document, 'previous')
  expect(held.data['schedule']).toEqual({ every: '15m', after: 'previous' })
  expect(findings(textOf(held))).toEqual([])
  expect(commands.setAfter(commands.setAfter(empty, [{ dag: 'a' }]), undefined).data).toEqual(empty.data)
})

test('a field is offered the item, parameters and the values of operators that do not follow it', () => {
  const choices = referenceChoices(document, 'per_shop')
  expect(choices).toEqual(
    expect.arrayContaining(['item', 'parameters.model', 'operators.ask.by', 'run.trigger']),
  )
  expect(choices.filter((name) => /summary|per_shop/.test(name))).toEqual([])
  expect(referenceChoices(document, 'dbt')).not.toContain('item')
  expect(completeReference('a/${{ operators.li', () => choices)).toEqual([
    'a/${{ operators.list.result }}',
    'a/${{ operators.list.',
  ])
  expect(completeReference('${{ item }}', () => choices)).toBeNull()
})

test.each([
  'task: shops.count',
  'command: { connection: dbt }',
  'http: { connection: crm }',
  'wait: 10m',
  'wait: { file: /inbox/a.csv }',
])('with for_each, %s has a table that edges carry, as on the server', (work) => {
  const written = (edges: string) => `dag:
  operator_rels: { each: [${edges}] }
  operator_details:
    each: { ${work}, for_each: [a] }
    sum: { algo_name: describe }
    read: { algo_name: read_file, params: { dataset: 1 } }
`
  const read = (edges: string) => readDocument(opened(written(edges)).data, empty)
  for (const edge of ['sum', '{ target: sum }', '{ target: sum, source_index: 0 }']) {
    expect(edgesOf(read(edge))).toEqual(['each sum 0'])
    expect(parsed(written(edge)).plan.operators[0]!.forEach!.tablePorts).toEqual([0])
  }
  expect(edgesOf(read('{ target: read }'))).toEqual(['each read null'])

  const { edge } = firstFit(read(''), manifests, { source: 'each', target: 'sum' })!
  expect(edgesOf(commands.connect(read(''), { edge }))).toEqual(['each sum 0'])
  expect(edgesOf(commands.connect(read(''), { edge: orderEdge('each', 'sum') }))).toEqual(['each sum null'])

  const repeated = read('sum')
  const dag = repeated.data['dag'] as JsonObject
  const { for_each: _list, ...once } = repeated.operators.get('each')!.details
  const details = { ...(dag['operator_details'] as JsonObject), each: once }
  expect(edgesOf(readDocument({ dag: { ...dag, operator_details: details } }, repeated))).toEqual([
    'each sum null',
  ])
})
