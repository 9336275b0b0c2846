// Installs the programs that parts of the suite need. `.ci/run` starts it early, so that downloads overlap the build.
import { pathToFileURL } from 'node:url'
import { ensureComputePlatforms } from '../compute-platforms.mjs'
import { ensureCondaPackages } from '../conda-packages.mjs'
import { tryToInstall } from '../debian-packages.mjs'
import { ensureInstalled, findProgram } from '../requirements.mjs'
import { serverNames } from '../services.mjs'
import { ensureOtherNodes } from './other-node.mjs'

/** `npm test` installs none of these. It leaves out the tests that need a missing one. */
export const optionalPrograms = [
  ...serverNames,
  'pg_dump',
  'Chromium',
  'tmux',
  'OpenSSL',
  'OpenMP',
  'git',
  'ps',
  'systemd',
]

/**
 * @param {(...parts: string[]) => boolean} has whether the run has any of these parts
 * @param {boolean} isStrict whether nothing may be left out
 * @param {import('./selection.mjs').Tier} tier
 */
export function ensureTools(has, isStrict, tier) {
  ensureInstalled([
    ...(isStrict ? optionalPrograms : []),
    ...(has('chaos') || isStrict ? ['faketime'] : []),
    ...(has('spark') ? ['JDBC'] : []),
  ])
  // It only saves time, so a system without this package uses the whole browser.
  if (isStrict && findProgram('chromium-headless-shell') === null) tryToInstall(['chromium-headless-shell'])
  // Tests that run side by side would each install these, and a failed download would show only late in the run.
  if (isStrict) ensureCondaPackages('minio')
  if (isStrict && has('chaos')) ensureCondaPackages('rabbitmq')
  if (isStrict && has('journey')) ensureCondaPackages('actionlint')
  return {
    env: has('compute', 'spark') ? ensureComputePlatforms() : {},
    otherNodes:
      has('other-node') || isStrict ? ensureOtherNodes({ tier: has('other-node') ? tier : 'ci' }) : [],
  }
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) ensureTools(() => true, true, 'ci')
