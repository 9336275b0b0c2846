// `npm ci` in lines of ours: how many packages have come, and npm's own words only where it fails. A program of its own, because
// the scripts that start it wait for it without a turn of their event loops.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isForThisSystem, npmCommand } from './system.mjs'

const root = join(import.meta.dirname, '..')
const tellEveryMs = 5_000

const startedAt = Date.now()
const folders = packageFolders()
const npm = spawn(...npmCommand(['ci', '--no-audit', '--no-fund', '--no-progress', '--loglevel=error']), {
  cwd: root,
  stdio: ['ignore', 'pipe', 'pipe'],
})
let said = ''
for (const stream of [npm.stdout, npm.stderr]) stream.setEncoding('utf8').on('data', (text) => (said += text))
let told = 0
const timer = setInterval(() => {
  const come = folders.filter((folder) => existsSync(join(root, folder, 'package.json'))).length
  if (come > told) console.error(`  ${come} of ${folders.length}`)
  told = come
}, tellEveryMs)
const [code] = await once(npm, 'close')
clearInterval(timer)
if (code === 0) console.error(`  installed in ${Math.round((Date.now() - startedAt) / 1_000)} s`)
else console.error(`${said.trim()}\nThe npm packages could not be installed: npm ci ended with ${code}.`)
process.exitCode = code ?? 1

/** Where the lock file has packages for this machine. */
function packageFolders() {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'))
  return Object.entries(packages)
    .filter(([folder, { link, extraneous }]) => folder.includes('node_modules/') && !link && !extraneous)
    .filter(([, entry]) => isForThisSystem(entry))
    .map(([folder]) => folder)
}
