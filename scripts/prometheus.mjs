// Finds Prometheus for the tests: `promtool` and `prometheus` on the PATH, then those unpacked below .cache by an earlier
// run, then Debian's package, else a message with the command to run. The package is unpacked, not installed: its service
// must not start on the machine of whoever runs the tests. `node scripts/prometheus.mjs` prints where they are.
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { run, unpackPackages } from './debian-packages.mjs'
import { root } from './install.mjs'

const cache = join(root, '.cache', 'prometheus')

/**
 * @param {{ log?: (line: string) => void }} [options]
 * @returns {{ promtool: string, prometheus: string }} commands that start
 * @throws {Error} with the command to run, where there is no Prometheus and it cannot be fetched
 */
export function ensurePrometheus({ log = console.error } = {}) {
  const found = findIn('') ?? findIn(join(cache, 'usr', 'bin'))
  if (found) return found
  log('Fetching Prometheus (apt-get download prometheus) …')
  const fault = unpackPackages(['prometheus'], cache)
  const fetched = findIn(join(cache, 'usr', 'bin'))
  if (fetched) return fetched
  throw new Error(
    `Prometheus is not installed, and Debian's package could not be fetched: ${fault ?? 'it does not start'}\n` +
      'Install it with:\n  sudo apt-get install --no-install-recommends prometheus\n' +
      'or put `promtool` and `prometheus` of any 2.x release on the PATH.',
  )
}

function findIn(directory) {
  const commands = { promtool: join(directory, 'promtool'), prometheus: join(directory, 'prometheus') }
  const works = Object.values(commands).every((command) => run(command, ['--version']) === null)
  return works ? commands : null
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  for (const [name, command] of Object.entries(ensurePrometheus())) console.log(`${name}: ${command}`)
}
