import { z } from 'zod'
import type { Standalone } from '../standalone.ts'
import { followRun, measureArtifacts, timed, upload } from './platform-work.ts'
import { settledCpuSeconds, withPeaks } from './tree-usage.ts'

const trainShare = 0.8

/** The steps of a training before its model. The last table has no consumer, so it is written in full. */
const dag = {
  operator_rels: {
    read: ['split'],
    split: [{ target: 'fill', source_index: 0 }],
    fill: [{ target: 'encode', source_index: 0 }],
    encode: [{ target: 'standardize', source_index: 0 }],
  },
  operator_details: {
    read: { algo_name: 'algo_local_read_file', params: { data_id: 1 } },
    split: { algo_name: 'algo_local_split_data', params: { split_type: 1, ext1: trainShare, seed: 0 } },
    fill: { algo_name: 'algo_local_fill_missing', params: { exclude: ['label'] } },
    encode: { algo_name: 'algo_local_label_encode', params: { columns: ['region'] } },
    standardize: { algo_name: 'algo_local_standardize', params: { exclude: ['label'] } },
  },
}

export async function measurePreparation(platform: Standalone, file: string, rows: number) {
  await settledCpuSeconds(platform.pid)
  return withPeaks(platform.pid, async () => {
    const { uri, ...uploading } = await timed(platform, () => upload(platform, file))
    console.error('preparing')
    const { id, ...preparation } = await timed(platform, async () => {
      const run = z
        .object({ id: z.string() })
        .parse(await platform.post('/api/v1/runs', JSON.stringify({ dag })))
      return { id: run.id, operators_s: await followRun(platform, run.id) }
    })
    const sizes = measureArtifacts(platform, uri)
    const output = await platform.get(`/api/v1/runs/${id}/operators/standardize/outputs/0`)
    z.object({ rows: z.literal(Math.round(trainShare * rows)) }).parse(output)
    return { upload: uploading, preparation, ...sizes }
  })
}
