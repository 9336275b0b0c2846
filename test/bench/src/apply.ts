/**
 * Applying an unchanged folder: `npm run bench apply [-- --dags 200 --files 200,2000,20000 --rounds 5 --only dags|files]`.
 *
 * Times `celeriac apply` on `--dags` DAGs and on a tenth of them, in turns, against the embedded platform. In each group of
 * five, one DAG calls another and one follows another. It fails if a repeated apply makes a version, or if the large folder
 * takes more than ten times as long.
 *
 * Then it applies projects whose commands have `--files` files of about 1 KB. It compares the CPU time of the command with
 * that of git hashing the same files. It fails if a repeated apply uploads a file, or if the cost per file grows.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { measureFiles } from './apply-files.ts'
import { withStandalone, type Standalone } from './standalone.ts'
import { median } from './tasks/report.ts'

const { values } = parseArgs({
  options: {
    dags: { type: 'string', default: '200' },
    rounds: { type: 'string', default: '5' },
    files: { type: 'string', default: '200,2000,20000' },
    only: { type: 'string' },
  },
})
const command = join(import.meta.dirname, '../../../apps/cli/bin/celeriac.mjs')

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

const describeMachine = () => ({
  at: new Date().toISOString(),
  cpus: cpus().length,
  model: cpus()[0]?.model ?? '',
  node: process.version,
})

async function benchDags({ directory, get }: Standalone, env: NodeJS.ProcessEnv): Promise<void> {
  const dags = Number(values.dags)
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
      ...describeMachine(),
      dags,
      first_ms: first.large,
      unchanged_ms: median(rounds.map(({ large }) => large)),
      tenth_ms: median(rounds.map(({ small }) => small)),
      ratio: Number(ratio.toFixed(2)),
      new_versions: newVersions,
    }),
  )
  if (newVersions !== 0 || ratio > 10) process.exitCode = 1
}

async function benchFiles(platform: Standalone, env: NodeJS.ProcessEnv): Promise<void> {
  let perFile = Infinity
  for (const files of values.files.split(',').map(Number)) {
    const { first, unchanged } = await measureFiles(platform, {
      files,
      rounds: Number(values.rounds),
      command,
      env,
    })
    const figures = {
      first_uploads: first.uploads,
      uploads: Math.max(...unchanged.map(({ uploads }) => uploads)),
      sent_bytes: median(unchanged.map(({ bytes }) => bytes)),
      cpu_ms: median(unchanged.map(({ cpuMs }) => cpuMs)),
      git_cpu_ms: median(unchanged.map(({ gitMs }) => gitMs)),
    }
    console.log(JSON.stringify({ bench: 'apply/files', ...describeMachine(), files, ...figures }))
    if (first.uploads === 0 || figures.uploads > 0 || figures.cpu_ms / files > perFile) process.exitCode = 1
    perFile = figures.cpu_ms / files
  }
}

await withStandalone(async (platform) => {
  const token = platform.headers['authorization']?.replace('Bearer ', '')
  const env = { ...process.env, CELERIAC_SERVER: platform.url, CELERIAC_API_TOKEN: token }
  if (values.only !== 'files') await benchDags(platform, env)
  if (values.only !== 'dags') await benchFiles(platform, env)
})
