/**
 * Keeps V8 from optimizing the embedded database's largest functions while it starts.
 *
 * V8 optimizes a WebAssembly function when it has spent its budget. It charges each loop and return by the length of code
 * that it spans, so PostgreSQL's parser and other huge switches are due after a few queries. Optimizing them adds 70% to
 * the CPU time of a start (ADR 0048). Functions that stay busy are still optimized.
 */
import { setFlagsFromString } from 'node:v8'
import type { Logger } from '@celeriac/runtime'

/** V8 gives each function this budget when a module is loaded. It is the default of Node.js 24. */
const startingBudget = 13_000_000
/** V8 compiles a function at its first call, and limits its charges to a quarter of the flag's value at that time. */
const mostPerCharge = 250
const defaultBudget = 1_800_000

/** The flags' defaults and rules are those of Node.js 20. Other versions are left alone. */
const isSupported = (): boolean => process.versions.node.startsWith('20.')

function setFlag(flag: string): void {
  if (isSupported()) setFlagsFromString(flag)
}

const setBudget = (bytes: number): void => setFlag(`--wasm-tiering-budget=${bytes}`)

/** Call it within `withLateOptimizing`, once the database's code is loaded and before it runs. */
export const limitOptimizingCharges = (): void => setBudget(4 * mostPerCharge)

export async function withLateOptimizing(start: () => Promise<void>, logger: Logger): Promise<void> {
  if (!isSupported()) logger.debug('the WebAssembly flags are off; they apply only to Node.js 20')
  setBudget(startingBudget)
  // Most of PostgreSQL never runs, so each function is validated at its first call.
  setFlag('--wasm-lazy-validation')
  try {
    await start()
  } finally {
    // V8 rejects cached code, also that of Node.js itself, while a flag differs.
    setBudget(defaultBudget)
    setFlag('--no-wasm-lazy-validation')
  }
}
