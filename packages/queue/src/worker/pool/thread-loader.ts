import { createRequire } from 'node:module'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import threads from 'node:worker_threads'

/** `--import tsx`, `--import=tsx/esm`, or the path of tsx's loader, which its own command passes. */
const tsxOption = /--import[= ]"?(?:tsx\b|(.+?[\\/]tsx[\\/]dist[\\/][^\s"]+))/

/**
 * Gives a thread the TypeScript loader that its worker was started with. tsx registers itself only in the main thread on
 * versions of Node.js that cannot tell our threads from the loader's own.
 */
export async function inheritTsx(): Promise<void> {
  if (threads.isMainThread || 'isInternalThread' in threads) return
  // oxlint-disable-next-line node/no-process-env -- an option of Node.js, not a setting of ours
  const found = tsxOption.exec([...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' '))
  if (found === null) return
  const require = createRequire(found[1]?.split(/--import[= ]"?/).at(-1) ?? path.resolve('index.js'))
  for (const name of ['tsx/esm/api', 'tsx/cjs/api']) {
    // The CommonJS build of `tsx/esm/api` looks for its hooks in the wrong folder.
    const url = pathToFileURL(require.resolve(name).replace(/\.cjs$/, '.mjs')).href
    const api = (await import(url)) as { register(): unknown }
    api.register()
  }
}
