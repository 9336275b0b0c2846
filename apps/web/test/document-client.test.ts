import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { startDocumentWorker } from '../src/workers/document-client.ts'

test('leaving the editor during a check ends the worker without an error', async () => {
  const [terminate, onError] = [vi.fn(), vi.fn()]
  class BusyWorker extends EventTarget {
    postMessage = vi.fn()
    terminate = terminate
  }
  vi.stubGlobal('Worker', BusyWorker)
  onTestFinished(() => void vi.unstubAllGlobals())
  const worker = startDocumentWorker()
  worker.check().catch(onError)
  worker.close()
  await nextTurn()
  expect(terminate).toHaveBeenCalledOnce()
  expect(onError).not.toHaveBeenCalled()
})
