// Prints the path of PgBouncer for the tests: the one on the PATH, or Debian's package. The package is unpacked, not
// installed, so its service never starts. Only the libraries that it needs are installed.
import { homedir } from 'node:os'
import { join } from 'node:path'
import { run, tryToInstall, unpackPackages } from './debian-packages.mjs'
import { findProgram } from './requirements.mjs'

const cache = join(homedir(), '.cache', 'celeriac-tests', 'pgbouncer')
const unpacked = join(cache, 'usr', 'sbin', 'pgbouncer')
const find = () => findProgram('pgbouncer') ?? (run(unpacked, ['--version']) === null ? unpacked : null)

const fault = find() === null ? unpackPackages(['pgbouncer'], cache) : null
if (fault === null && find() === null) tryToInstall(['libc-ares2', 'libevent-2.1-7'])
if (find() === null) {
  console.error(
    `PgBouncer is not installed, and Debian's package could not be fetched: ${fault ?? 'it does not start'}`,
  )
  console.error('Install it with:\n  sudo apt-get install --no-install-recommends pgbouncer')
  process.exit(69)
}
console.log(find())
