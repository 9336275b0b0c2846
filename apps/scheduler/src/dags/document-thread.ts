/** Entry of the thread that checks large documents: one after the other, by the same functions as small ones. */
import { createAlgorithmCatalog } from '@celeriac/contracts'
import { isAppError, messageOf } from '@celeriac/core'
import { parentPort, workerData } from 'node:worker_threads'
import { documentWork } from './document-work.ts'
import type { ThreadAnswer, ThreadRequest, ThreadRules } from './thread-protocol.ts'

const { manifests, executors } = workerData as ThreadRules
const rules = { algorithms: createAlgorithmCatalog(manifests), executors }

function answerTo({ work, sent, givenName }: ThreadRequest): ThreadAnswer {
  try {
    return { kind: 'done', result: documentWork[work](sent, givenName, rules) }
  } catch (error) {
    if (!isAppError(error)) return { kind: 'defect', message: messageOf(error) }
    const { code, message, details } = error
    return { kind: 'refused', code, message, details }
  }
}

parentPort?.on('message', (request: ThreadRequest) => parentPort?.postMessage(answerTo(request)))
