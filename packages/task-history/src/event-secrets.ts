import { maskedValue } from '@celeriac/contracts'
import { findMaskedValues } from './mask-repr.ts'

const maxCalls = 10_000
const maxCharactersPerCall = 2_048

/** Keeps the masked arguments of unfinished calls in memory, because their errors arrive in later events. */
export class EventSecrets {
  readonly #byCall = new Map<string, readonly string[]>()

  /** Returns true if the arguments hold a secret, even one that could not be read. */
  remember(taskId: string, reprs: readonly string[]): boolean {
    const found = reprs.map(findMaskedValues)
    const values = [...new Set([...(this.#byCall.get(taskId) ?? []), ...found.flatMap((each) => each ?? [])])]
    this.forget(taskId)
    if (found.includes(null) || values.join('').length > maxCharactersPerCall) return true
    if (values.length === 0) return false
    // Longest first, because one secret may contain another.
    values.sort((a, b) => b.length - a.length)
    if (this.#byCall.set(taskId, values).size > maxCalls)
      this.forget(this.#byCall.keys().next().value as string)
    return true
  }

  knows(taskId: string): boolean {
    return this.#byCall.has(taskId)
  }

  mask(taskId: string, text: string): string {
    const values = this.#byCall.get(taskId) ?? []
    return values.reduce((masked, value) => masked.replaceAll(value, maskedValue), text)
  }

  forget(taskId: string): void {
    this.#byCall.delete(taskId)
  }
}
