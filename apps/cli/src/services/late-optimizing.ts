import { setFlagsFromString } from 'node:v8'

/** V8's defaults for roughly the bytes that a WebAssembly function executes before it is optimized. */
const budgets = { node20: 1_800_000, node24: 13_000_000 }

/**
 * Starts the embedded database with the budget of newer versions. Node.js 20 would optimize nearly all code that the
 * start touches, which takes a core away from Python for seconds.
 */
export async function withLateOptimizing(start: () => Promise<void>): Promise<void> {
  if (!process.versions.node.startsWith('20.')) return start()
  setFlagsFromString(`--wasm-tiering-budget=${budgets.node24}`)
  try {
    await start()
  } finally {
    // V8 rejects cached code, also that of Node.js itself, while a flag differs.
    setFlagsFromString(`--wasm-tiering-budget=${budgets.node20}`)
  }
}
