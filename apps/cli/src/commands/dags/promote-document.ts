/** Turns a saved training into a weekly DAG that deploys the champion. */
import { decodeExact } from '@celeriac/core'
import { defaultDagLimits, dumpCompactDagDocument, exactOf, ProblemList, readYaml } from '@celeriac/dag'
import type { DagDocument } from '@celeriac/dag'
import { dirname, isAbsolute, join, relative } from 'node:path'
import { z } from 'zod'
import { usageFault } from '../../cli-fault.ts'
import { asFileName } from '../../client/download-file.ts'
import { readInput } from '../read-input.ts'

const operator = <Shape extends z.ZodRawShape>(params: Shape) =>
  z.looseObject({ params: z.looseObject(params) })

const savedSchema = z.looseObject({
  dag: z.looseObject({
    operator_details: z.looseObject({
      read: operator({ path: z.string() }),
      deploy: operator({ name: z.string() }),
    }),
  }),
})

/** Parsing would reorder the operators. */
const isSaved = (value: unknown): value is z.output<typeof savedSchema> =>
  savedSchema.safeParse(value).success

export async function createPromoteDocument(
  from: string,
  folder: string,
): Promise<{ file: string; text: string }> {
  const text = await readInput(from)
  const root = readYaml(text, defaultDagLimits, new ProblemList(text, defaultDagLimits.problems))
  const saved: unknown = root && decodeExact(exactOf(root))
  if (!isSaved(saved))
    throw usageFault(
      `${from} is no saved training with a file and a model; write one with: celeriac train FILE --target COLUMN --deploy NAME --save NEW.yaml`,
    )
  const { read, deploy } = saved.dag.operator_details
  const { name } = deploy.params
  const { path } = read.params
  read.params.path = isAbsolute(path) ? path : relative(folder, join(dirname(from), path))
  deploy.params['alias'] = 'champion'
  const document = { ...saved, name: `retrain-${name}`, schedule: saved['schedule'] ?? '0 6 * * 1' }
  const file = join(folder, `retrain-${asFileName(name)}.yaml`)
  return { file, text: dumpCompactDagDocument(document as unknown as DagDocument) }
}
