/** The forms as they are drawn. `test/e2e/console/workflows.slow.ts` types into them. */
import type { JsonObject } from '@celeriac/core'
import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { createElement, type ReactElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { beforeAll, expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { requests } from '../../src/api/client.ts'
import { keyOf } from '../../src/api/queries.ts'
import { ManifestIndex, manifestOf, readDocument } from '../../src/document/document.ts'
import { AfterField } from '../../src/forms/after-field.tsx'
import { FlowForm } from '../../src/forms/flow-form.tsx'
import { ParamForm } from '../../src/forms/param-form.tsx'
import { SettingsForm } from '../../src/forms/settings-form.tsx'
import { ApprovalForm } from '../../src/run/approval-form.tsx'
import { loadTexts } from '../../src/text/texts.ts'

beforeAll(() => loadTexts('en'))

const manifests = new ManifestIndex(catalog.all())
const answers = [
  [requests.getSession(), { caller: { role: 'editor' } }],
  [
    requests.listConnections(),
    {
      items: [
        { name: 'dbt', kind: 'command' },
        { name: 'shop', kind: 'mysql' },
      ],
    },
  ],
  [requests.listNotificationTargets(), { items: [{ name: 'risk-team' }] }],
  [requests.listDags({ limit: 200 }), { items: [{ name: 'child' }], next_cursor: null }],
  [
    requests.getDag('child'),
    { name: 'child', operators: [{ id: 'fit' }], parameters: [{ name: 'shop', type: 'string' }] },
  ],
] as const

function draw(element: ReactElement): string {
  const client = new QueryClient()
  for (const [request, answer] of answers) client.setQueryData(keyOf(request), answer)
  return renderToStaticMarkup(createElement(QueryClientProvider, { client }, element))
}

function propsOf(details: JsonObject) {
  const operator = readDocument({ dag: { operator_details: { a: details } } }).operators.get('a')!
  const manifest = manifestOf(manifests, operator)!
  return {
    operator,
    manifest,
    flow: operator.flow!,
    params: operator.params,
    faults: new Map(),
    onChange() {},
  }
}
const form = (details: JsonObject): string => draw(createElement(FlowForm, propsOf(details)))
const all = (html: string, pattern: RegExp): string[] =>
  [...html.matchAll(pattern)].map(([, found]) => found!)
const labels = (html: string): string[] => all(html, /<label [^>]*for=[^>]*>([^<]+)/g)
const options = (html: string): string[] => all(html, /<option[^>]* value="([^"]*)"/g)
const values = (html: string): string[] => all(html, /<input[^>]* value="([^"]+)"/g)

test('a command has a field for each argument, and offers only command connections', () => {
  const html = form({ command: { args: ['run', 'a, b c', 3] } })
  expect(values(html)).toEqual(['run', 'a, b c', '3'])
  expect(options(html)).toEqual(['dbt'])
  expect(options(form({ wait: { sql: '' } }))).toEqual(['shop'])
})

test('a run offers the DAGs, and the parameters and operators of the chosen one', () => {
  const html = form({ run: { dag: 'child', parameters: { other: 1 } } })
  expect(labels(html)).toEqual(['DAG', 'Parameter values', 'shop', 'other', 'Result from'])
  expect(options(html)).toEqual(['child', 'fit'])
})

test('an approval offers the notification targets', () => {
  const html = form({ wait: { approval: { notify: 'ops' } } })
  expect(values(html)).toEqual(['ops'])
  expect(options(html)).toContain('risk-team')
})

test.each<JsonObject>([{ distinct: '${{ operators.b.flag }}' }, { column: '${{ item }}' }])(
  'a typed field shows the reference in %j',
  (params) => {
    const props = { ...propsOf({ algo_name: 'values', params }), datasets: [] }
    expect(values(draw(createElement(ParamForm, props)))).toEqual(Object.values(params))
  },
)

test.each([
  [{ algo_name: 'describe' }, ['Repeat for each', 'Retries', 'Allow failure']],
  [{ task: 'a.b', for_each: [1] }, ['Repeat for each', 'Items at a time', 'Retries', 'Allow failure']],
  [{ wait: '1m' }, ['Repeat for each', 'If still waiting at the limit', 'Allow failure']],
  [{ wait: 'approval' }, ['If still waiting at the limit']],
])('the settings of %j offer what the server accepts for it', (details, expected) => {
  const html = draw(createElement(SettingsForm, propsOf(details as JsonObject)))
  expect(labels(html).filter((label) => /Repeat|Items|Retries|waiting|Allow/.test(label))).toEqual(expected)
  expect(options(html)).toContain('finally')
})

test('a timed schedule can wait for its previous run or other DAGs, and any other for events', () => {
  const after = (schedule: string | JsonObject): string =>
    draw(createElement(AfterField, { schedule, onChange() {} }))
  expect(labels(after('0 2 * * *'))).toEqual(['Wait for the previous run', 'Wait for other DAGs'])
  expect(values(after({ after: [{ dag: 'ingest' }, { drift: 'churn' }] }))).toEqual(['ingest', 'churn'])
})

test.each([
  ['editor', 0],
  ['admin', 2],
] as const)('an editor who sees an approval for the role %s has %i buttons refused', (role, refused) => {
  const question = { run_id: 'r', operator_id: 'a', attempt: 1, message: '<img src=x>', role }
  const html = draw(createElement(ApprovalForm, { question }))
  expect(all(html, /<button[^>]*(aria-disabled="true")/g)).toHaveLength(refused)
  expect(html.includes('requires the admin role')).toBe(refused > 0)
  expect(html).toContain('&lt;img src=x&gt;')
})
