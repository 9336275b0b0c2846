import { basePath } from '../api/base-path.ts'
import { randomHex } from '../run/start/run-key.ts'
import type { RunValues } from '../run/start/run-values.ts'

/** What the browser remembers about the trials of one DAG. */
export interface KeptTrials {
  /** Run ids, newest first. */
  readonly runs: readonly string[]
  /** The values of the last trial, or null if none were asked for yet. */
  readonly values: RunValues | null
  /** Trials run under this name while the document has none. */
  readonly scratchName: string
}

export const noTrials = (): KeptTrials => ({
  runs: [],
  values: null,
  scratchName: `draft-${new Date().toISOString().slice(0, 10)}-${randomHex(3)}`,
})

const storageKey = (key: string): string => `celeriac-trials${basePath}\n${key}`

export function loadTrials(key: string): KeptTrials {
  try {
    const kept = JSON.parse(localStorage.getItem(storageKey(key)) ?? '{}') as Partial<KeptTrials>
    return Array.isArray(kept.runs) ? { ...noTrials(), ...kept } : noTrials()
  } catch {
    return noTrials()
  }
}

export function storeTrials(key: string, trials: KeptTrials): void {
  try {
    if (trials.runs.length === 0) localStorage.removeItem(storageKey(key))
    else localStorage.setItem(storageKey(key), JSON.stringify(trials))
  } catch {
    // Without storage, trials last until the page is reloaded. They remain in the list of runs.
  }
}
