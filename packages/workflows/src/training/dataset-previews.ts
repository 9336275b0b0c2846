import type { DatasetPreviewView } from '@celeriac/contracts'
import type { DatasetRecord } from '@celeriac/core'
import { RecentMap } from '@celeriac/runtime'
import { decoders, fileSourceAt } from '@celeriac/tabular'

const mostKept = 32

/** First rows and statistics of data sets. They are cached, because the file of a data set never changes. */
export class DatasetPreviews {
  readonly #kept = new RecentMap<string, Promise<DatasetPreviewView>>(mostKept)

  /** Throws LIMIT_DOCUMENTS, VALIDATION_DECODING_LIMIT and VALIDATION_DATASET_MALFORMED. */
  of(dataset: DatasetRecord): Promise<DatasetPreviewView> {
    // Data sets that share a file may name and read its columns differently.
    const key = JSON.stringify([dataset.uri, dataset.columns, dataset.reading])
    const known = this.#kept.get(key)
    if (known !== undefined) return known
    const made = fileSourceAt(dataset.uri, dataset.bytes).then((source) =>
      decoders.views.run('makePreview', source, dataset),
    )
    this.#kept.set(key, made)
    made.catch(() => this.#kept.delete(key))
    return made
  }
}

export const datasetPreviews = new DatasetPreviews()
