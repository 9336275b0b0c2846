// `npm run lock`: updates package-lock.json from the package.json files, in an empty folder. Plain `npm install` beside an existing
// node_modules leaves out the optional packages of other platforms, and `npm ci` then refuses the lock file. The root's own
// dependencies, which the package `celeriac` is installed with, are those of its workspaces: they are written here too.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { root } from './install.mjs'
import { shippedDependencies } from './shipped-workspaces.mjs'

const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
manifest.dependencies = shippedDependencies(root)
writeFileSync(join(root, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)

const directory = mkdtempSync(join(tmpdir(), 'celeriac-lock-'))
try {
  // The old lock keeps its pins. Without it, the root takes the newest zod and each workspace gets a copy of its own.
  const inputs = ['*package.json', 'package-lock.json', '.npmrc']
  const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard', ...inputs], {
    cwd: root,
    encoding: 'utf8',
  })
  for (const file of files.trim().split('\n')) {
    mkdirSync(dirname(join(directory, file)), { recursive: true })
    cpSync(join(root, file), join(directory, file))
  }
  execFileSync('npm', ['install', '--package-lock-only', '--ignore-scripts'], {
    cwd: directory,
    stdio: ['ignore', 2, 2],
  })
  const lock = JSON.parse(readFileSync(join(directory, 'package-lock.json'), 'utf8'))
  // No address of a registry belongs into the repository: each machine has its own.
  for (const entry of Object.values(lock.packages))
    if (String(entry.resolved ?? '').startsWith('http')) delete entry.resolved
  writeFileSync(join(root, 'package-lock.json'), `${JSON.stringify(lock, null, 2)}\n`)
  execFileSync('npm', ['ci', '--dry-run', '--ignore-scripts'], { cwd: root, stdio: ['ignore', 'ignore', 2] })
} finally {
  rmSync(directory, { recursive: true, force: true })
}
