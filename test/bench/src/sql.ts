/**
 * The SQL benchmark: `npm run bench sql [-- options]`. The embedded platform reads a PostgreSQL table of 8 columns
 * and writes it to another. One JSON line has the seconds of both operators and the peak memory of the largest Python
 * process, beside COPY through psql and pyarrow. It needs psql.
 *
 *   --rows 5000000      of the table
 *   --rounds 3          the figures are medians
 */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { withStandalone, type Standalone } from './standalone.ts'
import { peaksMib } from './training/tree-usage.ts'
import { median } from './tasks/report.ts'

const { values } = parseArgs({
  options: { rows: { type: 'string', default: '5000000' }, rounds: { type: 'string', default: '3' } },
})
const rows = z.coerce.number().int().min(1).parse(values.rows)
const rounds = z.coerce.number().int().min(1).parse(values.rounds)

const serverUrl = z.string().parse(process.env['TEST_DATABASE_URL'])
const database = `bench_sql_${randomBytes(4).toString('hex')}`
const url = Object.assign(new URL(serverUrl), { pathname: database }).href

const source = `
  CREATE TABLE source AS SELECT
    n + 9007199254740992 AS id, (random() * 1e6)::int AS customer, (random() * 1e4)::numeric(12, 2) AS price,
    random() AS score, timestamptz '2026-01-01Z' + n * interval '1.5 seconds' AS ordered_at, n % 3 = 0 AS is_paid,
    'city ' || n % 200 AS city, CASE WHEN n % 10 > 0 THEN left(md5(n::text), 16) END AS note
  FROM generate_series(1, ${rows}) AS n`

const document = JSON.stringify({
  name: 'bench-sql',
  dag: {
    operator_rels: { read: ['write'] },
    operator_details: {
      read: { algo_name: 'read_sql', params: { connection: 'bench', query: 'SELECT * FROM source' } },
      write: { algo_name: 'write_sql', params: { connection: 'bench', table: 'ours' } },
    },
  },
})

const operatorSchema = z.object({
  id: z.string(),
  started_at: z.string().nullable(),
  finished_at: z.string().nullable(),
  error: z.unknown().optional(),
})
const runSchema = z.object({ state: z.string(), operators: z.array(operatorSchema) })
const figuresSchema = z.object({ read_s: z.number(), write_s: z.number(), peak_mib: z.number() })
type Figures = z.output<typeof figuresSchema>

function psql(target: string, ...commands: readonly string[]): string {
  const options = ['-XqAt', '--set=ON_ERROR_STOP=1', ...commands.map((sql) => `--command=${sql}`)]
  return execFileSync('psql', [...options, target], { encoding: 'utf8' }).trim()
}

async function runOurs({ pid, get, post }: Standalone): Promise<Figures> {
  const { id } = z.object({ id: z.string() }).parse(await post('/api/v1/runs', document))
  let peakMib = 0
  for (;;) {
    await sleep(500)
    const { state, operators } = runSchema.parse(await get(`/api/v1/runs/${id}`))
    peakMib = Math.max(peakMib, peaksMib(pid).descendant)
    if (state === 'failed') throw new Error(`the run failed: ${JSON.stringify(operators)}`)
    if (state !== 'succeeded') continue
    const secondsOf = (name: string): number => {
      const operator = operators.find((each) => each.id === name)
      return (Date.parse(operator?.finished_at ?? '') - Date.parse(operator?.started_at ?? '')) / 1_000
    }
    return { read_s: secondsOf('read'), write_s: secondsOf('write'), peak_mib: peakMib }
  }
}

function runPeer(file: string): Figures {
  const script = join(import.meta.dirname, '../python/sql_peer.py')
  const output = execFileSync(process.env['CELERIAC_PYTHON'] ?? 'python3', [script, url, file])
  return figuresSchema.parse(JSON.parse(output.toString()))
}

/** Hashes every value in its binary form, which is faster than formatting the rows. It needs PostgreSQL 14. */
const checksum = (table: string): string =>
  psql(url, `SELECT count(*), sum(hash_record_extended(t, 0)) FROM ${table} AS t`)

/** A checkpoint keeps one turn from paying for the writes of the turn before. */
function checkAndEmpty(table: string, expected: string): void {
  if (checksum(table) !== expected) throw new Error(`the table ${table} differs from its source`)
  psql(url, `TRUNCATE ${table}`, 'CHECKPOINT')
}

const roundMedian = (samples: readonly number[]): number => Number(median(samples).toFixed(2))

const summarize = (all: readonly Figures[]): Figures => ({
  read_s: roundMedian(all.map((each) => each.read_s)),
  write_s: roundMedian(all.map((each) => each.write_s)),
  peak_mib: Math.max(...all.map((each) => each.peak_mib)),
})

const directory = mkdtempSync(join(tmpdir(), 'celeriac-bench-'))
psql(serverUrl, `CREATE DATABASE ${database}`)
try {
  console.error(`creating ${rows} rows`)
  const targets = ['ours', 'peer'].map((name) => `CREATE TABLE ${name} (LIKE source)`)
  psql(url, source, ...targets, 'VACUUM source', 'CHECKPOINT')
  const expected = checksum('source')
  process.env['CELERIAC_CONNECTION_BENCH'] = url
  const turns: { readonly ours: Figures; readonly peer: Figures }[] = []
  await withStandalone(async (platform) => {
    for (let round = 1; round <= rounds; round++) {
      console.error(`round ${round} of ${rounds}`)
      const ours = await runOurs(platform)
      checkAndEmpty('ours', expected)
      turns.push({ ours, peer: runPeer(join(directory, 'rows.parquet')) })
      checkAndEmpty('peer', expected)
    }
  })
  console.log(
    JSON.stringify({
      bench: 'sql',
      rows,
      ...summarize(turns.map(({ ours }) => ours)),
      peer: summarize(turns.map(({ peer }) => peer)),
      read_ratio: roundMedian(turns.map(({ ours, peer }) => ours.read_s / peer.read_s)),
      write_ratio: roundMedian(turns.map(({ ours, peer }) => ours.write_s / peer.write_s)),
      load: loadavg()[0],
    }),
  )
} finally {
  rmSync(directory, { recursive: true, force: true })
  psql(serverUrl, `DROP DATABASE ${database} WITH (FORCE)`)
}
