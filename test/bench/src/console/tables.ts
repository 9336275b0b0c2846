/** Sorting and exporting a large output through a scheduler and a worker, against DuckDB alone on the same file. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { openAsBlob } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { get, type IncomingMessage } from 'node:http'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { finished } from 'node:stream/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { Celeriac } from '../predict/celeriac.ts'
import type { HttpTarget } from '../predict/http-load.ts'
import { peaksMib } from '../training/tree-usage.ts'
import { median } from '../tasks/report.ts'

const python = process.env['CELERIAC_PYTHON'] ?? 'python3'
const peer = join(import.meta.dirname, '../../python/tables_peer.py')
const bars = { ratio: 2, schedulerMb: 300 }
const sort = `sort=${encodeURIComponent('[{"column":"amount","descending":true}]')}`

const timePeer = async (...words: readonly string[]): Promise<number> =>
  Number((await promisify(execFile)(python, [peer, ...words])).stdout)

/** Milliseconds until the last byte has arrived. */
async function timeRequest({ url, headers }: HttpTarget): Promise<number> {
  const startedAt = performance.now()
  for (;;) {
    const [answer] = (await once(get(url, { headers }), 'response')) as [IncomingMessage]
    if (answer.statusCode === 200) return finished(answer.resume()).then(() => performance.now() - startedAt)
    const problem = await text(answer)
    if (!problem.includes('TABLE_PREPARING')) throw new Error(problem)
  }
}

/** Returns the API path and the file of an output with so many rows. */
async function makeOutput(celeriac: Celeriac, folder: string, rows: number) {
  const made = join(folder, 'made.parquet')
  await timePeer('make', made, String(rows))
  const { url, headers } = celeriac.targetOf('/api/v1', '', 'application/octet-stream')
  const upload = await fetch(`${url}/datasets?id=1`, {
    method: 'POST',
    headers,
    body: await openAsBlob(made),
  })
  if (!upload.ok) throw new Error(await upload.text())
  await celeriac.run('dag: { operator_details: { read: { algo_name: read_file, params: { dataset: 1 } } } }')
  const { items } = (await (await fetch(`${url}/runs`, { headers })).json()) as { items: [{ id: string }] }
  const path = `/runs/${items[0].id}/operators/read/outputs/0`
  const { uri } = (await (await fetch(url + path, { headers })).json()) as { uri: string }
  return { path: `/api/v1${path}`, file: join(fileURLToPath(uri), 'table.parquet') }
}

function report(rows: number, name: string, value: number, bar: number, more: object = {}): void {
  console.log(JSON.stringify({ bench: 'console-tables', rows, [name]: value, ...more, load: loadavg()[0] }))
  console.error(`${rows} rows, ${name}: ${value}, at most ${bar}: ${value <= bar ? 'held' : 'MISSED'}`)
}

async function measure(celeriac: Celeriac, folder: string, rows: number, rounds: number): Promise<void> {
  const { path, file } = await makeOutput(celeriac, folder, rows)
  const [csv, exports] = [join(folder, 'peer.csv'), file.replace(/(.*)\/runs\/.*/, '$1/exports')]
  const cases = [
    ['sort_first_page', `rows?${sort}`, 'sort', '0'],
    ['sort_middle_page', `rows?${sort}&offset=${rows >> 1}`, 'sort', String(rows >> 1)],
    ['export', 'download?format=csv', 'export', csv],
    ['spreadsheet_export', 'download?format=spreadsheet', 'export', csv],
    ['sorted_export', `download?format=csv&${sort}`, 'sorted_export', csv],
  ] as const
  for (const [name, request, statement, argument] of cases) {
    const [ours, theirs]: [number[], number[]] = [[], []]
    while (ours.length < rounds) {
      ours.push(await timeRequest(celeriac.targetOf(`${path}/${request}`, '')))
      theirs.push(await timePeer(statement, file, argument))
      // Otherwise the next round would get the finished file.
      for (const each of [csv, exports]) await rm(each, { recursive: true, force: true })
    }
    const [ms, peerMs] = [Math.round(median(ours)), Math.round(median(theirs))]
    report(rows, `${name}_ratio`, Number((ms / peerMs).toFixed(2)), bars.ratio, { ms, duckdb_ms: peerMs })
  }
  report(
    rows,
    'scheduler_peak_mb',
    Math.round(peaksMib(celeriac.pids[0] ?? 0).root * 1.048_576),
    bars.schedulerMb,
  )
}

export async function benchTables(rows: number, rounds: number): Promise<void> {
  const dataDir = await mkdtemp(join(tmpdir(), 'celeriac-bench-'))
  const { TEST_AMQP_URL: amqpUrl = '', TEST_DATABASE_URL: databaseUrl = '' } = process.env
  try {
    const celeriac = await Celeriac.start({
      mode: 'amqp',
      amqpUrl,
      databaseUrl,
      dataDir,
      python,
      nodeOptions: [],
    })
    try {
      await measure(celeriac, dataDir, rows, rounds)
    } finally {
      await celeriac.stop()
    }
  } finally {
    await rm(dataDir, { recursive: true, force: true })
  }
}
