/**
 * Starts the command. Node.js spends most of a start on finding and compiling hundreds of modules, so
 * `scripts/bundle-cli.mjs` joins them into bundles. Without a current bundle, the modules run as they are.
 */
import type * as Program from '../run-process.ts'
import { chooseBundle } from './choose-bundle.ts'
import { enableModuleCache, loadBundle } from './load-bundle.ts'

const args = process.argv.slice(2)
const choice = chooseBundle(args, process.env, process.execArgv, import.meta.dirname)
const bundles = `${import.meta.dirname}/../bundles`
const chunksEntry = '../bundles/chunks/cli.js'

async function loadJoined(): Promise<unknown> {
  if (choice === null) return null
  if (choice.bundle !== 'exported')
    return loadBundle(`${bundles}/${choice.bundle}`, choice.cache, choice.bundle === 'full')
  enableModuleCache(bundles)
  return exportsChunks() ? import(chunksEntry) : null
}

/** Asks Node.js, because the answer depends on its conditions as well as on the manifest. */
function exportsChunks(): boolean {
  // On Windows, Node.js finds the manifest of a path only if it is normalized.
  const manifest = process.getBuiltinModule('node:path').join(bundles, '../../../../package.json')
  const require = process.getBuiltinModule('node:module').createRequire(manifest)
  return /chunks.executors\.js$/.test(require.resolve('celeriac/executors'))
}

async function run(): Promise<void> {
  const { runProcess } = ((await loadJoined()) ?? (await import('../run-process.ts'))) as typeof Program
  process.exitCode = await runProcess()
}

// CommonJS has no top-level await. As with one, a command that can never finish exits with 13, and not as a success.
process.once('beforeExit', () => void (process.exitCode ??= 13))
void run()
