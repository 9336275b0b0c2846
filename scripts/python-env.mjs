// The Python environment of a checkout: `.venv`, made by the same code as `celeriac setup`, with what the tests need on demand.
//   node scripts/python-env.mjs [--test] [--json]
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, ensurePackages, root } from './install.mjs'

const product = join(root, 'apps', 'worker', 'dist', 'python', 'ensure-python.js')

/**
 * Makes sure that it exists and says where. CELERIAC_PYTHON names the interpreter that it is made with. If it cannot be
 * made, this process ends with the cause and the next step.
 *
 * @param {{ log?: (line: string) => void, test?: boolean }} [options]
 * @returns {Promise<import('@celeriac/worker').PythonEnvironment>}
 */
export async function ensurePython({ log = () => {}, test = false } = {}) {
  if (!existsSync(product)) {
    ensurePackages()
    build()
  }
  const { ensurePython: ensure } = await import(pathToFileURL(product).href)
  try {
    return await ensure({ env: process.env, log, base: process.env.CELERIAC_PYTHON || null, forTests: test })
  } catch (error) {
    const { reason, next } = error.details ?? {}
    console.error([error.message, reason, next && `next: ${next}`].filter(Boolean).join('\n'))
    return process.exit(1)
  }
}

async function main() {
  const flags = new Set(process.argv.slice(2))
  const result = await ensurePython({ log: console.error, test: flags.has('--test') })
  const { python, source, versions } = result
  const stack = ['python', 'scikit_learn', 'pandas', 'pyarrow'].map(
    (name) => `${name} ${String(versions[name])}`,
  )
  console.log(flags.has('--json') ? JSON.stringify(result) : `${python} (${source}): ${stack.join(', ')}`)
}

if (process.argv[1] && import.meta.url === pathToFileURL(process.argv[1]).href) await main()
