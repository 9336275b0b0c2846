import { deepStrictEqual, notStrictEqual, ok } from 'node:assert/strict'
import { until } from '../support/until.ts'
import type { ApiClient } from '../support/api-client.ts'

const documentOf = (name: string, second: string, top = ''): string => `
name: ${name}
${top}
dag:
  operator_list: [first, second]
  operator_details:
    first: {algo_name: algo_local_read_file, params: {data_id: 7}}
    second: ${second}
`
const sleep = 'algo_name: algo_local_test_sleep'

const newDocuments = [
  documentOf('wait', '{wait: 1s}'),
  documentOf('run', '{run: {dag: wait}}'),
  documentOf('http', '{http: {connection: crm, path: /}}'),
  documentOf('each', `{${sleep}, params: {seconds: 0}, for_each: [1, 2]}`),
  documentOf('allowed', `{${sleep}, params: {seconds: 0}, allow_failure: true}`),
  documentOf('finally', `{${sleep}, params: {seconds: 0}, trigger_rule: finally}`),
  documentOf('timeout', `{${sleep}, params: {seconds: 0}}`, 'timeout: 1h'),
  documentOf('value', "{task: reports.tell, args: ['${{ operators.first.rows }}']}"),
  documentOf('after', `{${sleep}, params: {seconds: 0}}`, 'schedule: {after: [{dataset: 7}]}'),
]

/** An old scheduler on the migrated database refuses each document that it would run wrongly. */
export async function refuseNewDocuments(old: ApiClient): Promise<void> {
  const register = (document: string) => old.request('POST', '/api/v1/dags', document, 'application/yaml')
  const plain = await register(documentOf('plain', `{${sleep}, params: {seconds: 0}}`))
  ok(plain.ok, `the document that the others vary is refused: ${await plain.text()}`)
  for (const document of newDocuments)
    notStrictEqual((await register(document)).ok, true, `the old scheduler accepted ${document}`)
}

/** Registers a DAG that schedulers before 0.3.0 cannot run. */
export async function registerFanOut(api: ApiClient): Promise<void> {
  const document = documentOf('fan-out', `{${sleep}, params: {seconds: 0}, for_each: [1, 2, 3]}`)
  await api.json('POST', '/api/v1/dags', document, 'application/yaml')
}

/** Submits that DAG while the old scheduler owns every partition. */
export async function submitFanOut(old: ApiClient): Promise<string> {
  const { id } = await old.json<{ id: string }>('POST', '/api/v1/dags/fan-out/runs', '{}')
  return id
}

/** A scheduler that cannot fan out has to leave the run alone. */
export async function checkRefusal(old: ApiClient, id: string, output: () => string): Promise<void> {
  await until(() => {
    if (!output().includes('needs a newer scheduler'))
      throw new Error('the old scheduler has not refused the run')
  })
  deepStrictEqual((await old.run(id)).state, 'queued')
}

export async function checkFanOut(api: ApiClient, id: string): Promise<void> {
  const { operators } = await api.waitFor(id, ['succeeded'])
  deepStrictEqual(operators[1]?.metrics['items'], 3)
}
