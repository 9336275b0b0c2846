import type { Client } from '@celeriac/client'
import type { DatasetView } from '@celeriac/contracts/http'
import { isDeepStrictEqual } from 'node:util'
import type { RemoteFlags } from '../cli.ts'
import type { Io } from '../io.ts'
import { findUploads, provideFile, retryIfNameTaken } from './provide-file.ts'
import { readingQuery } from './reading-flags.ts'
import { doubtLines } from './reading-lines.ts'
import { uploadDataset } from './upload-dataset.ts'

/** With reading options, the file becomes a data set of its own, so that an earlier upload stays as others read it. */
export async function provideTrainingFile(
  client: Client,
  file: string,
  flags: RemoteFlags,
  io: Io,
): Promise<DatasetView> {
  const options = Object.entries(readingQuery(flags)).flatMap(([name, values = []]) =>
    [values].flat().map((value) => ({ name, value })),
  )
  if (options.length === 0) return provideFile(client, file, flags, io)
  const dataset = await retryIfNameTaken(async () => {
    const { name: usual, namesakes, same, variants, variantName } = await findUploads(client, file)
    const name = namesakes.length === 0 ? usual : variantName
    const earlier = [same, ...variants].find((each) =>
      isDeepStrictEqual(new Set(each?.reading?.options), new Set(options)),
    )
    return earlier ?? uploadDataset(client, file, { ...flags, name, uniqueName: true }, io)
  })
  for (const doubt of dataset.reading?.doubts ?? []) for (const line of doubtLines(doubt, io)) io.err(line)
  return dataset
}
