import { stringifyDecoded } from '@celeriac/core'
import { useState } from 'react'

/** `crypto.randomUUID` is missing on pages that are served over plain HTTP. */
export const randomHex = (bytes: number): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(bytes)), (byte) =>
    byte.toString(16).padStart(2, '0'),
  ).join('')

export interface RunKey {
  /** The idempotency key for this request. It stays the same until the request changes. */
  readonly of: (request: unknown) => string
  /** Lets the same request start another run. */
  readonly renew: () => void
  /** The same, once a second click can no longer be part of a double click. */
  readonly renewSoon: () => void
}

const doubleClickMs = 1_000

function createRunKey(): RunKey {
  let last: { readonly request: string; readonly key: string } | null = null
  return {
    of(given) {
      const request = stringifyDecoded(given)
      if (last?.request !== request) last = { request, key: `console-${randomHex(16)}` }
      return last.key
    },
    renew() {
      last = null
    },
    renewSoon() {
      const used = last
      setTimeout(() => {
        if (last === used) last = null
      }, doubleClickMs)
    },
  }
}

/** Makes one run of a double click, and of a second try after an answer was lost. */
export function useRunKey(): RunKey {
  const [key] = useState(createRunKey)
  return key
}
