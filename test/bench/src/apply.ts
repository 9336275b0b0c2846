/**
 * Applying an unchanged folder: `npm run bench apply [-- --dags 200 --rounds 5]`. One JSON line.
 *
 * Times `celeriac apply` on `--dags` DAGs and on a tenth of them, in turns, against the embedded platform. In each group of
 * five, one DAG calls another and one follows another. It fails if a repeated apply makes a version, or if the large folder
 * takes more than ten times as long.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { withStandalone } from './standalone.ts'

const { values } = parseArgs({
  options: { dags: { type: 'string', default: '200' }, rounds: { type: 'string', default: '5' } },
})
const command = join(import.meta.dirname, '../../../apps/cli/bin/celeriac.mjs')
const median = (numbers: readonly number[]): number =>
  numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? NaN

function writeFolder(folder: string, prefix: string, count: number): string[] {
  mkdirSync(folder)
  return Array.from({ length: count }, (_, index) => {
    const [name, previous] = [`${prefix}-${index}`, `${prefix}-${index - 1}`]
    const lines = [
      `name: ${name}`,
      `schedule: ${index % 5 === 4 ? `{ after: [{ dag: ${previous} }] }` : "'0 2 1 1 *'"}`,
      'dag:',
      '  operator_details:',
      ...Array.from({ length: 10 }, (_item, step) => `    step${step}: { wait: 1s }`),
      ...(index % 5 === 1 ? [`    call: { run: { dag: ${previous} } }`] : []),
    ]
    writeFileSync(join(folder, `${name}.yaml`), `${lines.join('\n')}\n`)
    return name
  })
}

await withStandalone(async ({ url, directory, headers, get }) => {
  const dags = Number(values.dags)
  const token = headers['authorization']?.replace('Bearer ', '')
  const env = { ...process.env, CELERIAC_SERVER: url, CELERIAC_API_TOKEN: token }
  function timeApply(size: string): number {
    const startedAt = performance.now()
    execFileSync(process.execPath, [command, 'apply', join(directory, size), '--prune'], {
      env,
      stdio: ['ignore', 'ignore', 'inherit'],
    })
    return Math.round(performance.now() - startedAt)
  }
  const names = [
    ...writeFolder(join(directory, 'small'), 'small', Math.ceil(dags / 10)),
    ...writeFolder(join(directory, 'large'), 'large', dags),
  ]
  const timeBoth = () => ({ small: timeApply('small'), large: timeApply('large') })
  const first = timeBoth()
  const rounds = Array.from({ length: Number(values.rounds) }, timeBoth)
  let newVersions = -names.length
  for (const name of names)
    newVersions += ((await get(`/api/v1/dags/${name}/versions`)) as { items: unknown[] }).items.length
  const ratio = median(rounds.map(({ small, large }) => large / small))
  console.log(
    JSON.stringify({
      bench: 'apply/unchanged',
      at: new Date().toISOString(),
      cpus: cpus().length,
      model: cpus()[0]?.model ?? '',
      node: process.version,
      dags,
      first_ms: first.large,
      unchanged_ms: median(rounds.map(({ large }) => large)),
      tenth_ms: median(rounds.map(({ small }) => small)),
      ratio: Number(ratio.toFixed(2)),
      new_versions: newVersions,
    }),
  )
  if (newVersions !== 0 || ratio > 10) process.exitCode = 1
})
