/** Runs PostgreSQL's client programs. */
import { messageOf } from '@celeriac/core'
import { resolveDirectUrl } from '@celeriac/store'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { unescape } from 'node:querystring'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { promisify } from 'node:util'
import { CliFault } from '../cli-fault.ts'
import { processEnv } from '../config.ts'

const restoreFlags = ['--single-transaction', '--no-owner', '--no-acl']
/** `pg_restore` 17 and later always sends this, and servers before 17 reject it. */
const newerSetting = 'SET transaction_timeout = 0;\n'
/** The setting is among the first lines of the script, before any data. */
const preambleBytes = 4_096
const urlParts = /^([^/]*\/\/)(?:([^:/?#]*)(?::([^/?#]*))?@)?([^?#]*)\??([^#]*)/

/** Takes the passwords out of the URL, because every user of a machine can read the arguments of a process. */
export function libpqAddress(databaseUrl: string): {
  readonly url: string
  readonly password: string
  readonly keyPassword: string | undefined
} {
  const [, scheme, user, secret = '', address, search] = urlParts.exec(databaseUrl) ?? []
  const query = new URLSearchParams(search)
  const password = query.get('password') ?? unescape(secret)
  const keyPassword = query.get('sslpassword') || undefined
  // libpq refuses the words that only the driver for Node.js knows.
  if (query.get('sslmode') === 'no-verify') query.set('sslmode', 'require')
  for (const name of ['password', 'sslpassword', 'uselibpqcompat']) query.delete(name)
  // libpq does not read a plus as a blank.
  const parameters = query.size === 0 ? '' : `?${query.toString().replaceAll('+', '%20')}`
  return {
    url: `${scheme}${user ? `${user.replaceAll('@', '%40')}@` : ''}${address}${parameters}`,
    password,
    keyPassword,
  }
}

async function withConnection<T>(
  databaseUrl: string,
  use: (args: readonly string[], env: NodeJS.ProcessEnv) => Promise<T>,
): Promise<T> {
  const { url, password, keyPassword } = libpqAddress(await resolveDirectUrl(databaseUrl))
  const args = ['--no-password', `--dbname=${url}`]
  const env = { ...processEnv(), ...(password === '' ? {} : { PGPASSWORD: password }) }
  if (keyPassword === undefined) return use(args, env)
  // libpq has no variable for `sslpassword`. It reads one from a service file, whose values cannot be quoted.
  if (/\n|[ \t\r]$/.test(keyPassword))
    throw new CliFault(
      'config',
      'an sslpassword with a line break or a trailing space cannot be passed on safely',
      {
        hint: 'next: give the key another password',
      },
    )
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-libpq-'))
  try {
    const file = join(folder, 'pg_service.conf')
    await writeFile(file, `[celeriac]\nsslpassword=${keyPassword}\n`, { mode: 0o600 })
    return await use(args, { ...env, PGSERVICEFILE: file, PGSERVICE: 'celeriac' })
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** Refuses a dump that the `pg_restore` on this machine cannot read. */
export async function dumpDatabase(databaseUrl: string, to: string): Promise<void> {
  await withConnection(databaseUrl, (args, env) =>
    run('pg_dump', [...args, '--format=custom', `--file=${to}`], env),
  )
  await run('pg_restore', ['--list', '--file=/dev/null', to]).catch(async (cause: unknown) => {
    const restorer = await clientVersion('pg_restore').catch(() => null)
    // A machine that only makes backups does not need it.
    if (restorer === null) return
    const dumper = await clientVersion('pg_dump')
    throw new CliFault('config', `${restorer} cannot read the dump of ${dumper}: ${messageOf(cause)}`, {
      hint: 'next: put pg_dump and pg_restore of the same version on the PATH',
    })
  })
}

export const clientVersion = async (program: string): Promise<string> =>
  (await run(program, ['--version'])).trim()

/** Loads the dump in one transaction, also with a client that is newer than the server. */
export async function loadDatabase(databaseUrl: string, from: string): Promise<void> {
  await withConnection(databaseUrl, async (args, env) => {
    try {
      await run('pg_restore', [...args, ...restoreFlags, from], env)
    } catch (error) {
      if (!messageOf(error).includes('transaction_timeout')) throw error
      await loadThroughPsql(from, args, env)
    }
  })
}

/** The script has its own BEGIN and COMMIT, so nothing is loaded if it breaks off. */
async function loadThroughPsql(from: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
  await clientVersion('psql')
  const script = spawn('pg_restore', [...restoreFlags, '--file=-', from], {
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const psql = spawn('psql', [...args, '--no-psqlrc', '--quiet', '--set=ON_ERROR_STOP=1', '--file=-'], {
    env,
    stdio: ['pipe', 'ignore', 'pipe'],
  })
  const ends = [psql, script].map(async (child) => {
    const [stderr] = await Promise.all([text(child.stderr), once(child, 'close')])
    return child.exitCode === 0 ? null : stderr.trim() || `${child.spawnfile} failed`
  })
  // A broken pipe means that one of the programs has failed, and its own message says more.
  const piped = pipeline(script.stdout, dropNewerSetting, psql.stdin).then(() => null, messageOf)
  const failure = (await Promise.all([...ends, piped])).find((message) => message !== null)
  if (failure !== undefined) throw new CliFault('unavailable', failure)
}

async function* dropNewerSetting(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const filtered = (bytes: Buffer): Buffer =>
    Buffer.from(bytes.toString('latin1').replace(newerSetting, ''), 'latin1')
  let preamble: Buffer | null = Buffer.alloc(0)
  for await (const chunk of chunks) {
    if (preamble === null) yield chunk
    else if ((preamble = Buffer.concat([preamble, chunk])).length >= preambleBytes) {
      yield filtered(preamble)
      preamble = null
    }
  }
  if (preamble !== null) yield filtered(preamble)
}

async function run(
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = processEnv(),
): Promise<string> {
  try {
    return (await promisify(execFile)(program, args, { env })).stdout
  } catch (error) {
    const { code, stderr } = error as { readonly code?: unknown; readonly stderr?: string }
    const hint =
      "next: install PostgreSQL's client (apt install postgresql-client), at least as new as the server and as the pg_dump that made the backup"
    if (code === 'ENOENT') throw new CliFault('unavailable', `${program} is not installed`, { hint })
    const message = stderr?.trim() || `${program} failed`
    throw new CliFault(
      'unavailable',
      message,
      /unsupported version|version mismatch/.test(message) ? { hint } : {},
    )
  }
}
