import type { JsonObject } from '@celeriac/core'
import type { AlgorithmManifest } from '@celeriac/dag'
import type { TextCalls } from './text-service.ts'

/**
 * Opens a text whose data is known, without reading it. A saved version comes from the server as text and as data, and the
 * places in the text are needed only to write a change. So whoever just looks never starts the worker.
 */
export function deferredCalls(calls: TextCalls, data: JsonObject): TextCalls {
  let manifests: readonly AlgorithmManifest[] = []
  let text = ''
  let reading: Promise<unknown> | undefined
  const read = (): Promise<unknown> => (reading ??= Promise.all([calls.learn(manifests), calls.open(text)]))
  return {
    learn(given) {
      manifests = given
      return Promise.resolve()
    },
    open(given) {
      // Only the data of the first text is known.
      if (text !== '') return read().then(() => calls.open(given))
      text = given
      return Promise.resolve({ ok: true, data: { value: data } })
    },
    write: (changes) => read().then(() => calls.write(changes)),
    retype: (edits) => read().then(() => calls.retype(edits)),
    check: () => read().then(() => calls.check()),
  }
}
