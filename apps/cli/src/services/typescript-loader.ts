import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { processEnv } from '../config.ts'

const loaderOption = /(^|\s)(-r|--(import|require|(experimental-)?loader))\b/

/**
 * Loads the project's tsx if these modules are TypeScript that this Node.js cannot run. A loader that the user chose takes
 * precedence. Without tsx, loading the module fails and says what to install.
 */
export async function loadTsxIfNeeded(modules: readonly string[]): Promise<void> {
  const file = modules.find((name) => /\.[cm]?tsx?$/.test(name))
  const options = [...process.execArgv, processEnv()['NODE_OPTIONS'] ?? ''].join(' ')
  if (file === undefined || Boolean(process.features.typescript) || loaderOption.test(options)) return
  const loader = findTsx(file)
  if (loader === null) return
  await import(loader)
  // Child processes and threads start with these options.
  process.execArgv.push('--import', loader)
}

function findTsx(file: string): string | null {
  try {
    return pathToFileURL(createRequire(resolve(file)).resolve('tsx')).href
  } catch {
    return null
  }
}
