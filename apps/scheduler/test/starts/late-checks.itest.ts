/** The checks that a document cannot get by itself, on a whole scheduler. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Installation } from './installation.ts'

const site = new Installation({})
beforeAll(() => site.start())
afterAll(() => site.stop())

const documentWith = (name: string, operator: object): string =>
  JSON.stringify({ name, dag: { operator_details: { it: operator } } })

test('validation looks up the DAGs that a document runs', async () => {
  const validate = () => site.call('POST', 'dags/validate', documentWith('caller', { run: 'called' }))
  expect(await validate()).toMatchObject({ valid: false, problems: [{ code: 'unknown_dag', line: 1 }] })
  await site.call('POST', 'dags', documentWith('called', { wait: '1s' }))
  expect(await validate()).toEqual({
    parameters: [],
    valid: true,
    name: 'caller',
    operator_count: 1,
    problems: [],
  })
})

test('an item that does not fit the manifest fails without a retry, and names the reference', async () => {
  const params = { path: '/a.csv', limit: '${{ item }}' }
  const source = documentWith('unfit', { algo_name: 'read_file', params, for_each: ['ten'], retries: 3 })
  const { id } = await site.call('POST', 'runs', source)
  await site.waitFor(id, 'failed')
  expect((await site.store.findRun(id))?.tasks[1]).toMatchObject({
    attempt: 1,
    error: {
      code: 'TASK_INVALID_PARAMS',
      message: expect.stringContaining('with this value of item, params.limit'),
    },
  })
})
