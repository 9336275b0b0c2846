// Installs or unpacks Debian's packages for the tests.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Only root can, and only where there is apt. The caller looks afterwards whether it has what it needs. */
export function tryToInstall(packages, log = console.error) {
  if (process.getuid?.() !== 0 || !existsSync('/usr/bin/apt-get')) return
  log(`Installing ${packages.join(', ')} (apt-get) …`)
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' }
  const apt = (...args) => spawnSync('apt-get', args, { stdio: ['ignore', 2, 2], env })
  apt('update', '-qq')
  apt('install', '-y', '-qq', '--no-install-recommends', ...packages)
}

/**
 * Unpacks packages into a folder without installing them, so that no service starts. Several at once are harmless: each
 * unpacks for itself and one rename wins.
 * @returns {string | null} what went wrong
 */
export function unpackPackages(packages, folder) {
  mkdirSync(dirname(folder), { recursive: true })
  const isBroken = existsSync(folder)
  const draft = mkdtempSync(`${folder}-`)
  try {
    const isRoot = process.getuid?.() === 0
    const updated = isRoot ? run('apt-get', ['update', '-qq']) : null // lists may be old, absent, or just right
    const downloaded = run(
      'apt-get',
      ['download', '-qq', '-o', 'APT::Sandbox::User=root', ...packages],
      draft,
    )
    if (downloaded !== null) return updated ?? downloaded
    for (const file of readdirSync(draft)) {
      const unpacked = run('dpkg-deb', ['--extract', join(draft, file), join(draft, 'package')])
      if (unpacked !== null) return unpacked
    }
    // A folder that appeared during the download belongs to the winner, whose programs may be running.
    if (isBroken) rmSync(folder, { recursive: true, force: true })
    if (!existsSync(folder)) renameSync(join(draft, 'package'), folder)
    return null
  } catch (error) {
    return error.message
  } finally {
    rmSync(draft, { recursive: true, force: true })
  }
}

/** Null when the command ended well, else what it said. */
export function run(command, args, cwd) {
  const { status, error, stderr } = spawnSync(command, args, { cwd, encoding: 'utf8' })
  return status === 0 ? null : (error?.message ?? stderr.trim().split('\n').at(-1))
}
