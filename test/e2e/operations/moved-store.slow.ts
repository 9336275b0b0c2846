import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { gunzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { runCommand } from '../../support/processes.ts'

const table = `x,label\n${'1,0\n2,0\n3,1\n4,0\n5,1\n'.repeat(8)}`
const document = `
name: moved
cache: true
dag:
  operator_list: [读取, scale, train, deploy]
  operator_rels: { 读取: [scale], scale: [train], train: [deploy] }
  operator_details:
    读取: { algo_name: algo_local_read_file, params: { data_id: 7 } }
    scale: { algo_name: algo_local_standardize, params: { columns: [x] } }
    train: { algo_name: algo_local_model_2c_l, params: { x_cols: [x], y_col: label } }
    deploy: { algo_name: algo_local_model_deploy, params: { name: moved } }
`
const kindsOf = ({ operators }) => operators.map(({ reuse }) => reuse?.kind ?? 'ran').join(' ')

test('a backup that is restored to another path works like the original', async () => {
  const platform = await Platform.create('distributed')
  onTestFinished(() => platform.destroy())
  await platform.start({ concurrency: 1 })
  const call = (method, path, body, type) => platform.api.json(method, `/api/v1/${path}`, body, type)
  const download = async (path) => {
    const headers = { authorization: 'Bearer test-token' }
    const answer = await fetch(`${platform.api.url}/api/v1/${path}`, { headers })
    expect(answer.status, path).toBe(200)
    return Buffer.from(await answer.arrayBuffer())
  }
  const celeriac = async (...args) => {
    const { code, stdout, stderr } = await inProcessCli(platform, ...args)
    expect(code, stderr + stdout).toBe(0)
    return stdout
  }
  const finished = async (...args) => JSON.parse(await celeriac(...args, '--watch', '--json'))
  const administer = async (command) => {
    const { code, stderr } = await runCommand([command, join(platform.scratchDir, 'copy')], platform.env)
    expect(code, stderr).toBe(0)
  }
  await call('POST', 'datasets?id=7&name=rows', table, 'text/csv')
  const first = await platform.api.waitFor((await platform.api.submit(document)).id, finalStates)
  expect([first.state, kindsOf(first)]).toEqual(['succeeded', 'miss miss miss ran'])
  const unused = await finished('dags', 'run', 'moved', '--to', 'scale')
  const predict = async () => (await call('POST', 'models/moved/predict', '{"rows":[{"x":3}]}')).predictions
  const observe = async () => ({
    run: await platform.api.run(first.id),
    dataset: await call('GET', 'datasets/7'),
    preview: await call('GET', 'datasets/7/preview'),
    model: await call('GET', 'models/moved'),
    rows: await call('GET', `runs/${first.id}/operators/scale/outputs/0/rows`),
    table: await download(`runs/${first.id}/operators/scale/outputs/0/download`),
    archive: gunzipSync(await download('models/moved/versions/1/download')).length,
    predictions: await predict(),
  })
  const before = await observe()

  await administer('backup')
  for (const each of [...platform.workers, platform.schedulers[0].process]) await each.stop()
  await rm(platform.dataDir, { recursive: true })
  await platform.withDatabase((client) => client.query('drop schema celeriac cascade'))
  const formerRoot = pathToFileURL(join(platform.dataDir, 'artifacts')).href
  const folder = join(platform.scratchDir, 'other place')
  platform.env.CELERIAC_ARTIFACT_URL = pathToFileURL(folder).href
  await administer('restore')
  await platform.start({ concurrency: 1 })

  const moved = JSON.stringify(before).replaceAll(formerRoot, platform.env.CELERIAC_ARTIFACT_URL)
  expect(JSON.parse(JSON.stringify(await observe()))).toEqual(JSON.parse(moved))

  const partial = await finished('dags', 'run', 'moved', '--from', 'deploy', '--reuse', first.id)
  expect(kindsOf(partial)).toBe('taken taken taken ran')
  expect(kindsOf(await finished('dags', 'run', 'moved'))).toBe('hit hit hit ran')
  expect(kindsOf(await finished('rerun', first.id, '--from', 'train'))).toBe('miss miss bypassed ran')

  // The same content under the new root is the same file, which the older data set still needs.
  const twin = await call('POST', 'datasets?id=8&name=twin', table, 'text/csv')
  await call('DELETE', 'datasets/8')
  expect(existsSync(fileURLToPath(twin.uri))).toBe(true)

  await platform.withDatabase((client) =>
    client.query(
      `update runs set created_at = now() - interval '200 days', finished_at = now() - interval '200 days' where id = $1`,
      [unused.id],
    ),
  )
  expect(existsSync(join(folder, 'runs', unused.id))).toBe(true)
  await celeriac('retention')
  expect(existsSync(join(folder, 'runs', unused.id))).toBe(false)

  // The partial run refers to nothing in its source any more.
  await rm(join(folder, 'runs', first.id), { recursive: true })
  expect((await finished('rerun', partial.id, '--from', 'deploy')).state).toBe('succeeded')
  expect(await predict()).toEqual(before.predictions)
  expect(existsSync(fileURLToPath(formerRoot))).toBe(false)
})
