// Starts and queries the MariaDB of the tests. Queries use the command-line client, so Node needs no MySQL driver.
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { findProgram } from './debian-packages.mjs'

/** @returns {{ client: string, options: string[], env: NodeJS.ProcessEnv }} a client that reads SQL on standard input */
export function mariadbCommand(url) {
  const client = findProgram('mariadb') ?? findProgram('mysql')
  if (client === null) throw new Error('neither the mariadb nor the mysql client is installed')
  const { hostname, port, username, password, pathname } = new URL(url)
  const options = [
    '--no-defaults',
    '--protocol=tcp',
    `--host=${hostname}`,
    `--port=${port || 3306}`,
    `--user=${decodeURIComponent(username)}`,
    '--connect-timeout=3',
    '--default-character-set=utf8mb4',
    '--batch',
    '--skip-column-names',
    ...(pathname.length > 1 ? [`--database=${pathname.slice(1)}`] : []),
  ]
  return { client, options, env: { ...process.env, MYSQL_PWD: decodeURIComponent(password) } }
}

/** @returns {string[]} a line for each row, with tabs between the columns */
export function queryMariadb(url, sql) {
  const { client, options, env } = mariadbCommand(url)
  const output = execFileSync(client, options, { input: sql, env, encoding: 'utf8', stdio: 'pipe' })
  return output.split('\n').slice(0, -1)
}

/** @returns {string | null} the reason why the server does not answer */
export function probeMariadb(url) {
  try {
    queryMariadb(url, 'select 1')
    return null
  } catch (error) {
    return error.stderr?.trim() || error.message
  }
}

/** The server gets a new data folder, so the accounts and data of an installed server stay as they are. */
export function startMariadb(port, log) {
  const server = findProgram('mariadbd') ?? ['/usr/sbin/mariadbd'].find(existsSync)
  const installer = findProgram('mariadb-install-db')
  if (!server || installer === null) return false
  log('Starting MariaDB …')
  const folder = mkdtempSync(join(tmpdir(), 'celeriac-mariadb-'))
  const common = ['--no-defaults', `--datadir=${folder}`, `--user=${userInfo().username}`]
  const setup = ['--auth-root-authentication-method=normal', '--skip-test-db', '--force']
  if (spawnSync(installer, [...common, ...setup], { stdio: ['ignore', 'ignore', 2] }).status !== 0)
    return false
  const address = ['--bind-address=127.0.0.1', `--port=${port}`, `--socket=${join(folder, 'socket')}`]
  const options = [...common, ...address, '--character-set-server=utf8mb4', '--log-error=error.log']
  spawn(server, options, { detached: true, stdio: 'ignore' }).unref()
  return true
}
