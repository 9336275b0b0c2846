import { type ArtifactLayout, isStoreFailure, locateFile, readBounded } from '@celeriac/artifacts'
import type { IrisTrainingView } from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import { z } from 'zod'
import { irisMeasures } from './iris-rows.ts'

/** A table of as many rows as the iris table may have takes less than a tenth of it. */
const maxTableBytes = 8 * 1_048_576

// Whole numbers of 64 bits come as bigint.
const clusterSchema = z.union([z.number(), z.bigint()]).transform(Number).pipe(z.number().int())
const rowsSchema = z.array(
  z.object({
    sepal_len: z.number(),
    sepal_width: z.number(),
    petal_len: z.number(),
    petal_width: z.number(),
    cluster: clusterSchema,
  }),
)

/**
 * The rows that were trained on, each with its cluster, as the training wrote them. The URI comes from a worker's message:
 * it must lead below the artifact root. Throws NOT_FOUND_OUTPUT when it does not, or the files have been deleted.
 */
export async function readClusters(
  uri: string,
  artifacts: ArtifactLayout,
): Promise<IrisTrainingView['result']> {
  const { parquetReadObjects } = await import('hyparquet')
  try {
    const bytes = await readBounded(locateFile(uri, 'table.parquet', artifacts), maxTableBytes)
    const file = new Uint8Array(bytes).buffer
    return rowsSchema.parse(await parquetReadObjects({ file, columns: [...irisMeasures, 'cluster'] }))
  } catch (cause) {
    if (isStoreFailure(cause)) throw cause
    throw new AppError('NOT_FOUND_OUTPUT', 'the rows of the training cannot be read; it may be too old', {
      cause,
      details: { uri },
    })
  }
}
