/** The part of `bench apply` that measures projects with many files. */
import { execFile, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Standalone } from './standalone.ts'

/** One operator may have 5,000 files, so a larger project has several folders. */
const filesPerFolder = 2_000

function writeProject(folder: string, files: number): void {
  const lines = [`name: files-${files}`, 'dag:', '  operator_details:']
  for (let index = 0; index < files; index++) {
    const part = `part${Math.floor(index / filesPerFolder)}`
    if (index % filesPerFolder === 0)
      lines.push(`    ${part}: { command: { connection: dbt, folder: ${part} } }`)
    const models = join(folder, part, `models${index % 20}`)
    mkdirSync(models, { recursive: true })
    writeFileSync(join(models, `${index}.sql`), `select ${index} as id, amount from orders;\n`.repeat(25))
  }
  writeFileSync(join(folder, 'dag.yaml'), `${lines.join('\n')}\n`)
  execFileSync('git', ['init', '--quiet', folder])
}

/** The CPU milliseconds of a command and its children, as the shell reports them. */
async function measureCpu(command: readonly string[], cwd: string, env: NodeJS.ProcessEnv): Promise<number> {
  const script = '"$@" > /dev/null && LC_ALL=C times'
  const { stdout } = await promisify(execFile)('bash', ['-c', script, 'bash', ...command], { cwd, env })
  const times = [...stdout.matchAll(/(\d+)m([\d.]+)s/g)]
  return Math.round(times.reduce((sum, [, m, s]) => sum + 60_000 * Number(m) + 1_000 * Number(s), 0))
}

/** Applies a project once, and then measures each further round. A proxy counts what is sent. */
export async function measureFiles(
  { url, directory }: Standalone,
  { files, rounds, command, env }: { files: number; rounds: number; command: string; env: NodeJS.ProcessEnv },
) {
  let sent = { uploads: 0, bytes: 0 }
  const proxy = createServer((asked, answer) => {
    if (asked.url?.endsWith('/bundles') === true) sent.uploads += 1
    asked.on('data', (chunk: Buffer) => (sent.bytes += chunk.length))
    const { method, headers } = asked
    asked.pipe(
      request(url + (asked.url ?? ''), { method, headers, agent: false }, (got) => {
        got.pipe(answer.writeHead(got.statusCode ?? 502, got.headers))
      }),
    )
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  try {
    const folder = join(directory, `files-${files}`)
    writeProject(folder, files)
    const proxied = { ...env, CELERIAC_SERVER: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` }
    const measure = async () => {
      sent = { uploads: 0, bytes: 0 }
      const cpuMs = await measureCpu([process.execPath, command, 'apply', '.'], folder, proxied)
      const gitMs = await measureCpu(
        ['sh', '-c', 'git ls-files -o | git hash-object --stdin-paths'],
        folder,
        env,
      )
      return { cpuMs, gitMs, ...sent }
    }
    const [first, unchanged] = [await measure(), [await measure()]]
    while (unchanged.length < rounds) unchanged.push(await measure())
    return { first, unchanged }
  } finally {
    proxy.close()
  }
}
