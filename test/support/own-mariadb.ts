import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { queryMariadb } from '../../scripts/mariadb.mjs'
import { requireProgram, ServiceProcess } from './own-service.ts'
import { freePort } from './processes.ts'

/** Starts a MariaDB server on loopback. It reads none of the machine's option files. */
export async function startMariadb(): Promise<{ readonly url: string; destroy(): Promise<void> }> {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-mariadb-'))
  const port = await freePort()
  const url = `mysql://root@127.0.0.1:${port}`
  const user = process.getuid?.() === 0 ? ['--user=root'] : []
  const common = ['--no-defaults', `--datadir=${join(folder, 'data')}`, ...user]
  let server: ServiceProcess | undefined
  const destroy = async (): Promise<void> => {
    await server?.end('SIGKILL')
    await rm(folder, { recursive: true, force: true })
  }
  try {
    const setup = ['--auth-root-authentication-method=normal', '--skip-test-db', '--force']
    await promisify(execFile)(requireProgram('mariadb-install-db', 'MariaDB'), [...common, ...setup])
    // A relative path keeps the socket's name short enough in any temporary folder.
    const address = ['--bind-address=127.0.0.1', `--port=${port}`, '--socket=socket']
    server = new ServiceProcess({
      file: requireProgram('mariadbd', 'MariaDB'),
      args: [...common, ...address, '--character-set-server=utf8mb4'],
      env: {},
      logFile: join(folder, 'server.log'),
    })
    await server.until(async () => void queryMariadb(url, 'select 1'))
  } catch (error) {
    await destroy()
    throw error
  }
  return { url, destroy }
}
