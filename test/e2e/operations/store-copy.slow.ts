import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { ListObjectsV2Command } from '@aws-sdk/client-s3'
import { expect, onTestFinished, test } from 'vitest'
import { fileUrlOf, openStore } from '@celeriac/artifacts'
import { finalStates } from '../../support/api-client.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { OwnMinio } from '../../support/own-minio.ts'
import { Platform } from '../../support/platform.ts'
import { runCommand } from '../../support/processes.ts'

const tableOf = (rows: number): string => `x,label\n${'1,0\n2,0\n3,1\n4,0\n5,1\n'.repeat(rows)}`
const documentOf = (name: string, id: number): string => `
name: ${name}
cache: true
dag:
  operator_rels: { 读取: [scale], scale: [train], train: [deploy] }
  operator_details:
    读取: { algo_name: algo_local_read_file, params: { data_id: ${id} } }
    scale: { algo_name: algo_local_standardize, params: { columns: [x] } }
    train: { algo_name: algo_local_model_2c_l, params: { x_cols: [x], y_col: label } }
    deploy: { algo_name: algo_local_model_deploy, params: { name: ${name} } }
`
const kindsOf = ({ operators }) => operators.map(({ reuse }) => reuse?.kind ?? 'ran').join(' ')

async function setup() {
  const minio = await OwnMinio.start()
  onTestFinished(() => minio.stop())
  const platform = await Platform.create('distributed')
  onTestFinished(() => platform.destroy())
  Object.assign(platform.env, minio.env, {
    CELERIAC_ARTIFACT_URL: fileUrlOf(join(platform.scratchDir, 'first')),
  })
  const call = (method, path, body?, type?) => platform.api.json(method, `/api/v1/${path}`, body, type)
  const download = async (path: string): Promise<Buffer> => {
    const answer = await platform.api.request('GET', `/api/v1/${path}`)
    expect(answer.status, path).toBe(200)
    return Buffer.from(await answer.arrayBuffer())
  }
  const celeriac = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await inProcessCli(platform, ...args)
    expect(code, stderr + stdout).toBe(0)
    return stdout
  }
  const finish = async (...args: string[]) => JSON.parse(await celeriac(...args, '--watch', '--json'))
  const administer = async (...args: string[]) => {
    const { code, stdout, stderr } = await runCommand([...args, '--json'], platform.env)
    expect(code, stderr).toBe(0)
    return JSON.parse(stdout)
  }
  const listKeys = async (): Promise<string> => {
    const root = platform.env['CELERIAC_ARTIFACT_URL']!
    const keys: unknown[] = []
    if (root.startsWith('file:')) for await (const { key } of openStore(root).listObjects('')) keys.push(key)
    else keys.push(await minio.client.send(new ListObjectsV2Command({ Bucket: minio.bucket })))
    return JSON.stringify(keys)
  }

  /** Trains and deploys a model. The result checks that all of it works in the store that is then in use. */
  async function train(name: string, id: number): Promise<() => Promise<void>> {
    await call('POST', `datasets?id=${id}&name=${name}`, tableOf(id), 'text/csv')
    const run = await platform.api.waitFor((await platform.api.submit(documentOf(name, id))).id, finalStates)
    expect([run.state, kindsOf(run)]).toEqual(['succeeded', 'miss miss miss ran'])
    const unused = await finish('dags', 'run', name, '--to', '读取', '--no-cache')
    await finish('dags', 'run', name, '--to', 'scale')
    const observe = async () => ({
      preview: await call('GET', `datasets/${id}/preview`),
      rows: await call('GET', `runs/${run.id}/operators/scale/outputs/0/rows`),
      log: (
        await Promise.all(
          run.operators.map(({ id: operator }) =>
            call('GET', `runs/${run.id}/operators/${operator}/logs?offset=0`),
          ),
        )
      ).flatMap(({ lines }) => lines),
      table: await download(`runs/${run.id}/operators/scale/outputs/0/download`),
      archive: gunzipSync(await download(`models/${name}/versions/1/download`)).length,
      predictions: (await call('POST', `models/${name}/predict`, '{"rows":[{"x":3}]}')).predictions,
    })
    const before = await observe()
    expect.soft(before.log).not.toEqual([])
    return async () => {
      expect.soft(await observe()).toEqual(before)
      const partial = await finish('dags', 'run', name, '--from', 'deploy', '--reuse', run.id)
      expect.soft(kindsOf(partial)).toBe('taken taken taken ran')
      expect.soft(kindsOf(await finish('dags', 'run', name))).toBe('hit hit hit ran')
      expect.soft(kindsOf(await finish('rerun', run.id, '--from', 'train'))).toBe('miss miss bypassed ran')
      const longAgo = "now() - interval '200 days'"
      await platform.withDatabase((client) =>
        client.query(`update runs set created_at = ${longAgo}, finished_at = ${longAgo} where id = $1`, [
          unused.id,
        ]),
      )
      expect(await listKeys()).toContain(`runs/${unused.id}/`)
      await celeriac('retention')
      expect(await listKeys()).not.toContain(`runs/${unused.id}/`)
    }
  }
  const stop = () =>
    Promise.all(
      [...platform.workers, ...platform.schedulers.map(({ process }) => process)].map((each) => each.stop()),
    )
  return { minio, platform, administer, train, stop }
}

test('an installation moves from a disk to a bucket and back, and backups cross between the two', async () => {
  const { minio, platform, administer, train, stop } = await setup()
  const at = (name: string): string => join(platform.scratchDir, name)
  const use = (root: string): void => void (platform.env['CELERIAC_ARTIFACT_URL'] = root)
  const bucket = `s3://${minio.bucket}/team/a`
  await platform.start({ concurrency: 1 })
  const checkFromDisk = await train('on_disk', 8)

  // Larger than a part of an upload.
  await openStore(fileUrlOf(at('first'))).put('datasets/large/data.csv', Buffer.alloc(20 * 1024 ** 2, 'abc'))
  const { copied } = await administer('store', 'copy', at('first'), bucket)
  await stop()
  expect.soft(await administer('store', 'copy', at('first'), bucket, '--checksum')).toMatchObject({
    unchanged: copied,
  })
  await administer('backup', at('disk-backup'))
  await rm(at('first'), { recursive: true })
  use(bucket)
  await platform.start({ concurrency: 1 })
  await checkFromDisk()
  const checkFromBucket = await train('in_bucket', 9)
  expect(await administer('backup', '--verify', at('bucket-backup'))).toMatchObject({
    artifact_url: bucket,
    verified: true,
  })

  await stop()
  await administer('store', 'copy', bucket, at('second'))
  await minio.kill()
  use(fileUrlOf(at('second')))
  await platform.start({ concurrency: 1 })
  await checkFromBucket()
  await stop()

  // A restored store has the same id and content as its original, so a copy from there finds nothing to do.
  await minio.resume()
  for (const [backup, root, original] of [
    ['bucket-backup', fileUrlOf(at('third')), bucket],
    ['disk-backup', `s3://${minio.bucket}/restored`, at('disk-backup/artifacts')],
  ] as const) {
    await platform.withDatabase((client) => client.query('drop schema celeriac cascade'))
    use(root)
    await administer('restore', at(backup))
    const compared = await administer('store', 'copy', original, root, '--checksum')
    expect.soft(compared.copied.files).toBe(0)
    expect(compared.unchanged.files).toBeGreaterThanOrEqual(copied.files)
  }
})
