// Queries the MariaDB of the tests with the command-line client, so Node needs no MySQL driver.
import { execFileSync } from 'node:child_process'
import { findProgram } from './requirements.mjs'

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
