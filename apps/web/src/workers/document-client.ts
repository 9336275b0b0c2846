import type { TextCalls } from '../document/text-service.ts'
import { WorkerCalls } from './calls.ts'

/** A worker of its own for one open document, started by the first call. Close it with the page. */
export function startDocumentWorker(): TextCalls & { readonly close: () => void } {
  let worker: Worker | undefined
  let started: WorkerCalls | undefined
  const calls = (): WorkerCalls =>
    (started ??= new WorkerCalls(
      (worker = new Worker(new URL('./document.worker.ts', import.meta.url), { type: 'module' })),
    ))
  return {
    open: (text) => calls().call('open', text),
    write: (changes) => calls().call('write', changes),
    retype: (edits) => calls().call('retype', edits),
    learn: (manifests) => calls().call('learn', manifests),
    check: () => calls().call('check', undefined),
    // Calls that are under way stay unanswered. Their page is gone, so nobody would handle an error.
    close: () => worker?.terminate(),
  }
}
