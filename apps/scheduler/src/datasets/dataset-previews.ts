import type { DatasetPreviewView } from '@celeriac/contracts'
import type { DatasetRecord } from '@celeriac/core'
import { RecentMap, pathOf } from '@celeriac/runtime'
import { entryBeside } from '../threads/thread-entry.ts'
import { inThread, ReadingQueue, smallBytes } from '../tables/reading-queue.ts'
import { makePreview } from './preview/make-preview.ts'

const entry = entryBeside(import.meta.url, 'preview-thread')
const mostKept = 32

/**
 * First rows and statistics of data sets. One at a time, those of large files in a thread, so that they hold nobody up; and
 * kept: the file of a data set never changes.
 */
export class DatasetPreviews {
  readonly #kept = new RecentMap<string, Promise<DatasetPreviewView>>(mostKept)
  readonly #queue = new ReadingQueue()

  /** Throws LIMIT_DOCUMENTS while too many are wanted at once. */
  of(dataset: DatasetRecord): Promise<DatasetPreviewView> {
    // Data sets that share a file may name and read its columns differently.
    const key = JSON.stringify([dataset.uri, dataset.columns, dataset.reading])
    const known = this.#kept.get(key)
    if (known !== undefined) return known
    const made = this.#queue.add(() => preview(dataset))
    this.#kept.set(key, made)
    made.catch(() => this.#kept.delete(key))
    return made
  }
}

export const datasetPreviews = new DatasetPreviews()

function preview(dataset: DatasetRecord): Promise<DatasetPreviewView> {
  const file = pathOf(dataset.uri)
  if (dataset.bytes <= smallBytes) return makePreview(file, dataset)
  return inThread(entry, { file, dataset })
}
