import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'

const version = '5.3.0'

/** Installs DBOS for TypeScript outside the workspaces, since nothing else needs it. Returns its folder. */
export function installDbos(): string {
  const folder = join(import.meta.dirname, '../../../../.cache', `bench-dbos-${version}`)
  // npm writes the lock file last.
  if (existsSync(join(folder, 'package-lock.json'))) return folder
  mkdirSync(folder, { recursive: true })
  const flags = ['--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund']
  execFileSync('npm', ['install', ...flags, `@dbos-inc/dbos-sdk@${version}`], {
    cwd: folder,
    stdio: ['ignore', 2, 2],
  })
  return folder
}
