import { expect, test } from 'vitest'
import { catalog } from '../../../dag/test/document/documents.ts'
import { planEffects } from '../../src/runs/impact/plan-effects.ts'

const store = { planDeployment: async () => ({ held: null, hasChampion: false }) }
const effectsOf = (names: string[], more = {}) =>
  planEffects(
    names.map((id) => ({
      id,
      algoName: id,
      executor: 'local',
      params: {},
      inputs: [],
      upstream: [],
      ...more,
    })),
    { id: 'run', dagId: null, datasets: {} },
    { store, algorithms: catalog },
  )

test('of the built-in algorithms, a plan lists exactly those that write or call out', async () => {
  const effects = await effectsOf(catalog.all().map(({ algo_name: name }) => name))
  expect(effects.map(({ operator_id: id }) => id.replace('algo_', '')).toSorted()).toEqual([
    'dc_model_deploy',
    'dc_python',
    'dc_write',
    'local_command',
    'local_execute_sql',
    'local_http',
    'local_model_deploy',
    'local_model_import',
    'local_write_dataset',
    'local_write_file',
    'local_write_sql',
  ])
})

test('a plan lists an algorithm that does not declare its effects', async () => {
  expect(await effectsOf(['post_report'])).toMatchObject([{ kind: 'undeclared', target: '' }])
})

test('a plan lists a Python operator with outputs only if it has a connection', async () => {
  const params = { outputs: [{ name: 'rows', type: 'Table' }] }
  expect(await effectsOf(['algo_local_python'], { params })).toEqual([])
  expect(await effectsOf(['algo_local_python'], { params, connectionParams: ['connections'] })).toMatchObject(
    [{ kind: 'code' }],
  )
})
