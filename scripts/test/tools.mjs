// Installs the programs that parts of the suite need. `.ci/run` starts it early, so that downloads overlap the build.
import { pathToFileURL } from 'node:url'
import { ensureChromium } from '../chromium.mjs'
import { ensureComputePlatforms, ensureJdbcDriver } from '../compute-platforms.mjs'
import { ensureOwnServices } from '../own-services.mjs'
import { ensureTerminal } from '../terminal.mjs'
import { ensureOtherNodes } from './other-node.mjs'

/** @param {(...parts: string[]) => boolean} has whether the run has any of these parts */
export function ensureTools(has) {
  if (has('e2e')) ensureTerminal()
  if (has('slow')) ensureChromium()
  if (has('chaos', 'slow')) ensureOwnServices()
  if (has('spark')) ensureJdbcDriver()
  return {
    env: has('compute', 'spark') ? ensureComputePlatforms() : {},
    otherNodes: has('other-node') ? ensureOtherNodes() : [],
  }
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) ensureTools(() => true)
