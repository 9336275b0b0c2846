/**
 * The benchmark of object storage: `npm run bench storage [-- options]`, on a MinIO of its own. A Parquet file is uploaded
 * to a scheduler, rewritten by `read_file` on a worker, and downloaded, beside the AWS SDK alone. A proxy then counts the
 * store requests of a chain of trivial operators.
 *
 *   --mib 1024        of the file
 *   --operators 20    in the chain
 */
import { GetObjectCommand } from '@aws-sdk/client-s3'
import { Upload } from '@aws-sdk/lib-storage'
import { execFileSync } from 'node:child_process'
import { createReadStream, mkdtempSync, openAsBlob, rmSync, statSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { OwnMinio } from '../../support/own-minio.ts'
import { S3Proxy } from '../../support/s3-proxy.ts'
import { withFleet, type Fleet } from './fleet.ts'
import { peaksMib } from '../src/training/tree-usage.ts'

const { values } = parseArgs({
  options: { mib: { type: 'string', default: '1024' }, operators: { type: 'string', default: '20' } },
})
const mib = z.coerce.number().int().min(8).parse(values.mib)
const operators = z.coerce.number().int().min(1).parse(values.operators)

/** Random numbers do not compress, so the worker's output is as large as its input. A row group has 8 MiB. */
const writeParquet = `
import sys, numpy, pyarrow, pyarrow.parquet
random = numpy.random.default_rng(1)
group = lambda: pyarrow.table({name: random.random(131072) for name in "abcdefgh"})
with pyarrow.parquet.ParquetWriter(sys.argv[1], group().schema, use_dictionary=False) as writer:
    for _ in range(int(sys.argv[2]) // 8):
        writer.write_table(group())
`
const read = { algo_name: 'algo_local_read_file', params: { data_id: 1 } }
const runSchema = z.looseObject({ id: z.string(), state: z.string(), finished_at: z.string().nullable() })
const rounded = (value: number): number => Number(value.toFixed(2))

async function time<T>(work: () => Promise<T>): Promise<[seconds: number, result: T]> {
  const startedAtMs = performance.now()
  const result = await work()
  return [rounded((performance.now() - startedAtMs) / 1_000), result]
}

async function countBytes(content: unknown): Promise<number> {
  let bytes = 0
  for await (const chunk of content as AsyncIterable<Uint8Array>) bytes += chunk.length
  return bytes
}

async function call(
  { url, headers }: Fleet,
  path: string,
  body?: string | Blob,
  type = 'application/yaml',
): Promise<Response> {
  const request =
    body === undefined ? { headers } : { method: 'POST', headers: { ...headers, 'content-type': type }, body }
  const answer = await fetch(`${url}/api/v1/${path}`, request)
  if (!answer.ok) throw new Error(`${path}: ${(await answer.text()).slice(0, 500)}`)
  return answer
}

/** Runs `read_file` and `length` trivial operators after it. Returns the id of the run. */
async function runChain(fleet: Fleet, length: number, onPoll = (): void => undefined): Promise<string> {
  const ids = Array.from({ length }, (_, index) => `step${index}`)
  const select = { algo_name: 'algo_local_select_columns', params: { include: ['x', 'y'] } }
  const dag = {
    operator_rels: Object.fromEntries(ids.map((id, index) => [ids[index - 1] ?? 'read', [id]])),
    operator_details: { read, ...Object.fromEntries(ids.map((id) => [id, select])) },
  }
  let run = runSchema.parse(await (await call(fleet, 'runs', JSON.stringify({ dag }))).json())
  while (run.finished_at === null) {
    await sleep(100)
    onPoll()
    run = runSchema.parse(await (await call(fleet, `runs/${run.id}`)).json())
  }
  if (run.state !== 'succeeded') throw new Error(`the run failed: ${JSON.stringify(run)}`)
  return run.id
}

async function timeBareSdk({ client, bucket }: OwnMinio, file: string): Promise<number> {
  const object = { Bucket: bucket, Key: 'bare' }
  const params = { ...object, Body: createReadStream(file, { highWaterMark: 2 ** 20 }) }
  const [seconds] = await time(async () => {
    await new Upload({ client, params, partSize: 8 * 2 ** 20, queueSize: 2 }).done()
    await countBytes((await client.send(new GetObjectCommand(object))).Body)
  })
  return seconds
}

async function measureTransfer(fleet: Fleet, file: string, bareS: number): Promise<object> {
  const blob = await openAsBlob(file)
  const [uploadS] = await time(() =>
    call(fleet, 'datasets?id=1&name=bench', blob, 'application/vnd.apache.parquet'),
  )
  let pythonMib = 0
  // A process that the pool replaces takes its mark with it, so the marks are read all along.
  const readPeak = (): void => void (pythonMib = Math.max(pythonMib, peaksMib(fleet.workerPid).descendant))
  const [workerS, id] = await time(() => runChain(fleet, 0, readPeak))
  const path = `runs/${id}/operators/read/outputs/0/download`
  const [downloadS, bytes] = await time(async () => countBytes((await call(fleet, path)).body))
  return {
    file_mib: rounded(statSync(file).size / 2 ** 20),
    output_mib: rounded(bytes / 2 ** 20),
    bare_s: bareS,
    upload_s: uploadS,
    download_s: downloadS,
    worker_s: workerS,
    scheduler_by_bare: rounded((uploadS + downloadS) / bareS),
    worker_by_bare: rounded(workerS / bareS),
    scheduler_peak_mib: peaksMib(fleet.schedulerPid).root,
    worker_peak_mib: peaksMib(fleet.workerPid).root,
    python_peak_mib: pythonMib,
  }
}

/** The requests that the chain adds to a run of `read_file` alone, without the worker's periodic look at the store id. */
async function countRequests(fleet: Fleet, proxy: S3Proxy): Promise<object> {
  await call(fleet, 'datasets?id=1&name=bench', 'x,y\n1,2\n3,4\n', 'text/csv')
  await runChain(fleet, 0)
  const counts = new Map<string, number>()
  for (const length of [0, operators]) {
    proxy.requests.length = 0
    await runChain(fleet, length)
    for (const request of proxy.requests.filter((each) => !each.includes('.store-id')))
      for (const name of ['requests', request.slice(0, request.indexOf(' ')).toLowerCase()])
        counts.set(name, (counts.get(name) ?? 0) + (length === 0 ? -1 : 1))
  }
  return Object.fromEntries([...counts].map(([name, count]) => [name, rounded(count / operators)]))
}

const directory = mkdtempSync(join(tmpdir(), 'celeriac-bench-'))
const minio = await OwnMinio.start()
const proxy = await S3Proxy.start(minio)
const rootAt = (prefix: string) => ({ CELERIAC_ARTIFACT_URL: `s3://${minio.bucket}/${prefix}` })
try {
  const file = join(directory, 'rows.parquet')
  execFileSync(process.env['CELERIAC_PYTHON'] ?? 'python3', ['-c', writeParquet, file, String(mib)])
  const bareS = await timeBareSdk(minio, file)
  const transfer = await withFleet({ ...minio.env, ...rootAt('transfer') }, (fleet) =>
    measureTransfer(fleet, file, bareS),
  )
  console.log(JSON.stringify({ bench: 'storage/transfer', ...transfer, load: loadavg()[0] }))
  const requests = await withFleet({ ...proxy.env, ...rootAt('requests') }, (fleet) =>
    countRequests(fleet, proxy),
  )
  console.log(JSON.stringify({ bench: 'storage/requests', operators, per_operator: requests }))
} finally {
  await proxy.stop()
  await minio.stop()
  rmSync(directory, { recursive: true, force: true })
}
