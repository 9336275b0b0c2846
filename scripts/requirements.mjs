// The programs that tests need besides Node.js and Python: where they are, and how to get them.
import { spawnSync } from 'node:child_process'
import { accessSync, constants, existsSync, readdirSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { tryToInstall } from './debian-packages.mjs'

/** The subfolders whose names match, highest version first, each with `rest` appended. */
function listFolders(parent, pattern, rest) {
  return (existsSync(parent) ? readdirSync(parent) : [])
    .filter((name) => pattern.test(name))
    .toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }))
    .map((name) => join(parent, name, rest))
}

/** @returns {string | null} its path. Packages keep most servers out of an ordinary user's PATH. */
export function findProgram(name) {
  const folders = [
    // The scripts of the same names in /usr/sbin need root, and control only the system's node.
    '/usr/lib/rabbitmq/bin',
    ...(process.env.PATH ?? '').split(delimiter),
    ...listFolders('/usr/lib/postgresql', /^\d/, 'bin'),
    ...listFolders('/usr', /^pgsql-/, 'bin'),
    ...['/opt/homebrew', '/usr/local'].flatMap((prefix) => [
      join(prefix, 'sbin'),
      ...listFolders(join(prefix, 'opt'), /^postgresql/, 'bin'),
    ]),
    '/usr/sbin',
    '/usr/libexec',
    '/Applications/Google Chrome.app/Contents/MacOS',
  ]
  return folders.map((folder) => join(folder, name)).find(isExecutable) ?? null
}

function isExecutable(file) {
  try {
    accessSync(file, constants.X_OK)
    return true
  } catch {
    return false
  }
}

const browsers = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable', 'Google Chrome']
export const findChromium = () => browsers.map(findProgram).find(Boolean) ?? null

function findLibrary(name) {
  const folders = [
    ...listFolders('/usr/lib', /-linux-gnu$/, '.'),
    '/usr/lib64',
    '/usr/lib',
    '/opt/homebrew/opt',
    '/usr/local/opt',
  ]
  return folders.map((folder) => join(folder, name)).find((file) => existsSync(file)) ?? null
}

export const findFaketime = () => findLibrary('faketime/libfaketimeMT.so.1')

/** Older versions, and the LibreSSL of macOS, cannot sign with `req -CA`. */
const hasOpenssl3 = () =>
  /^OpenSSL [3-9]/.test(spawnSync('openssl', ['version'], { encoding: 'utf8' }).stdout ?? '')

/** Each has `programs` or a function that finds it, and its packages in Debian and Homebrew. */
const requirements = {
  RabbitMQ: { programs: ['rabbitmq-server', 'rabbitmqctl'], apt: 'rabbitmq-server', brew: 'rabbitmq' },
  PostgreSQL: { programs: ['initdb', 'postgres'], apt: 'postgresql', brew: 'postgresql@17' },
  pg_dump: { programs: ['pg_dump', 'pg_restore'], apt: 'postgresql-client', brew: 'postgresql@17' },
  Redis: { programs: ['redis-server'], apt: 'redis-server', brew: 'redis' },
  MariaDB: {
    programs: ['mariadbd', 'mariadb-install-db', 'mariadb'],
    apt: 'mariadb-server',
    brew: 'mariadb',
  },
  tmux: { programs: ['tmux'], apt: 'tmux', brew: 'tmux' },
  OpenSSL: { find: hasOpenssl3, apt: 'openssl', brew: 'openssl' },
  OpenMP: { find: () => ['libgomp.so.1', 'libomp'].some(findLibrary), apt: 'libgomp1', brew: 'libomp' },
  git: { programs: ['git'], apt: 'git', brew: 'git' },
  ps: { programs: ['ps'], apt: 'procps' },
  systemd: { programs: ['systemd-analyze'], apt: 'systemd' },
  // Without the font, pages in Chinese show boxes.
  Chromium: { find: findChromium, apt: 'chromium fonts-wqy-microhei', brew: 'google-chrome' },
  faketime: { find: findFaketime, apt: 'faketime' },
  Java: { programs: ['java'], apt: 'default-jre-headless', brew: 'openjdk@17' },
  JDBC: { find: () => existsSync('/usr/share/java/postgresql.jar'), apt: 'libpostgresql-jdbc-java' },
  iproute2: { programs: ['ip', 'unshare'], apt: 'iproute2 util-linux' },
}

/** @param {readonly string[]} names @returns {string[]} those that are not installed */
export function findMissing(names) {
  return names.filter((name) => {
    const { programs, find = () => programs.every(findProgram) } = requirements[name]
    return !find()
  })
}

/** @returns {string | null} the command that installs those of them that have a package on this system */
export function installCommand(names, platform = process.platform) {
  const [command, manager] = platform === 'darwin' ? ['brew', 'brew'] : ['sudo apt-get', 'apt']
  const packages = names.flatMap((name) => requirements[name]?.[manager] ?? [])
  return packages.length === 0 ? null : `${command} install ${[...new Set(packages)].join(' ')}`
}

/** Installs the missing ones if this is root on Debian. Otherwise it ends the process with the command to run. */
export function ensureInstalled(names) {
  const packages = findMissing(names).flatMap((name) => requirements[name].apt.split(' '))
  if (packages.length > 0) tryToInstall(packages)
  const missing = findMissing(names)
  if (missing.length === 0) return
  console.error(
    `Not installed: ${missing.join(', ')}.\nnext: ${installCommand(missing) ?? 'run this on Linux'}`,
  )
  process.exit(69)
}

/** @returns {string} the path of the browser */
export function ensureChromium() {
  ensureInstalled(['Chromium'])
  return findChromium()
}
