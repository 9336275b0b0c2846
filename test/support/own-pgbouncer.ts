import { execFile } from 'node:child_process'
import { chmod, copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { undoOnFailure } from './clean-up.ts'
import { accountOf, probePort, ServiceProcess } from './own-service.ts'
import { freePort, root } from './processes.ts'

export interface OwnPgBouncer {
  /** The same database, through the pooler. */
  through(url: string): string
  destroy(): Promise<void>
}

/** A PgBouncer in front of all databases of a server. Its pools are small, so that clients share server processes. */
export async function startPgBouncer(
  serverUrl: string,
  mode: 'transaction' | 'session',
): Promise<OwnPgBouncer> {
  const { stdout } = await promisify(execFile)(process.execPath, [join(root, 'scripts/pgbouncer.mjs')])
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-pgbouncer-'))
  const at = (name: string): string => join(directory, name)
  const [server, port] = [new URL(serverUrl), await freePort()]
  const password = server.password === '' ? '' : `password=${decodeURIComponent(server.password)}`
  const settings = `
[databases]
* = host=${server.hostname} port=${server.port || 5432} user=${server.username} ${password}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = any
pool_mode = ${mode}
default_pool_size = ${mode === 'session' ? 20 : 4}
`
  await writeFile(at('pgbouncer.ini'), settings)
  // It refuses to run as root, and the other account cannot read root's home.
  await copyFile(stdout.trim(), at('pgbouncer'))
  const account = process.getuid?.() === 0 ? accountOf('nobody') : undefined
  if (account) for (const name of ['', 'pgbouncer', 'pgbouncer.ini']) await chmod(at(name), 0o755)
  const pooler = new ServiceProcess({
    file: at('pgbouncer'),
    args: [at('pgbouncer.ini')],
    env: {},
    logFile: at('log'),
    ...(account && { account }),
  })
  const destroy = async (): Promise<void> => {
    await pooler.end('SIGQUIT')
    await rm(directory, { recursive: true, force: true })
  }
  await undoOnFailure(() => pooler.until(() => probePort(port)), destroy)
  return {
    through: (url) => Object.assign(new URL(url), { host: `127.0.0.1:${port}` }).href,
    destroy,
  }
}
