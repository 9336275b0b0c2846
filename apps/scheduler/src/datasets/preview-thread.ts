/** Entry of the thread that makes one preview. */
import type { DatasetRecord } from '@celeriac/core'
import { parentPort, workerData } from 'node:worker_threads'
import { makePreview } from './preview/make-preview.ts'

const { file, dataset } = workerData as { readonly file: string; readonly dataset: DatasetRecord }
parentPort?.postMessage(await makePreview(file, dataset))
