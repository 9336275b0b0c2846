/** Collects the figures of a run's sources, joins and final tables from their sidecars. No rows are read. */
import {
  mostComparedTables,
  type ArtifactRef,
  type JsonObject,
  type ObservedRun,
  type ObservedTable,
  type PlanOperator,
  type RunRecord,
} from '@celeriac/core'
import { createHash } from 'node:crypto'
import { z } from 'zod'

const mostColumns = 500

const sidecarSchema = z.object({
  columns: z.array(z.looseObject({ name: z.string(), nulls: z.number().nullish() })),
  preview: z.object({ rows: z.array(z.unknown()) }).optional(),
})
const pinSchema = z.object({ uri: z.string(), name: z.string() })

const hashJson = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 32)

function listTables({ tasks }: RunRecord, ordinal: number): [port: string, table: ArtifactRef][] {
  const task = tasks[ordinal]
  const outputs = task?.state === 'succeeded' ? task.result?.outputs : undefined
  return Object.entries(outputs ?? {}).filter(([, { type }]) => type === 'Table')
}

/** Returns the operator, followed by all that feed it. */
function listLineage({ plan }: RunRecord, operator: PlanOperator): PlanOperator[] {
  const found = new Set([operator])
  for (const { inputs } of found) for (const { from } of inputs) found.add(plan.operators[from] ?? operator)
  return [...found]
}

function identifyContent(
  { head }: RunRecord,
  { id, algoName, params }: PlanOperator,
  rows: number,
  sidecar: z.output<typeof sidecarSchema> | undefined,
): ObservedTable['source'] {
  // Other sources, such as code, may be meant to give the same rows each time.
  if (!/^algo_(local|dc)_read_/.test(algoName)) return undefined
  const datasetId =
    head.context?.dataset_ids?.find(({ operator }) => operator === id)?.id ?? params['data_id']
  const pin =
    typeof datasetId === 'object' ? undefined : pinSchema.safeParse(head.datasets[String(datasetId)]).data
  // A data set's file is named after its content. The artifact store may move.
  if (pin) return { fingerprint: pin.uri.replace(/^.*datasets\//, ''), isFile: true, dataset: pin.name }
  if (sidecar?.preview === undefined || (rows > 0 && sidecar.preview.rows.length === 0)) return undefined
  return {
    fingerprint: hashJson([rows, sidecar.columns, sidecar.preview]),
    isFile: algoName.endsWith('_file'),
  }
}

/** `scheduleValues` are the parameters that the schedule passes. Like the operators, they define the tables. */
export async function observeTables(
  run: RunRecord,
  scheduleValues: JsonObject,
  loadSidecar: (uri: string) => Promise<unknown>,
): Promise<Pick<ObservedRun, 'tables' | 'hasOtherSources'>> {
  const producers = run.plan.operators.filter(
    ({ ordinal, itemOf }) => itemOf === undefined && listTables(run, ordinal).length > 0,
  )
  const consumed = new Set(
    producers.flatMap(({ inputs }) => inputs.map(({ from, fromPort }) => `${from} ${fromPort}`)),
  )
  const isSource = ({ inputs }: PlanOperator): boolean =>
    inputs.every(({ from }) => listTables(run, from).length === 0)
  const tables: ObservedTable[] = []
  for (const operator of producers) {
    const task = run.tasks[operator.ordinal]
    if (task?.sensitivity !== undefined) continue
    const matchedShare = task?.result?.metrics['matched_share']
    for (const [port, { uri, rows }] of listTables(run, operator.ordinal)) {
      const isWatched =
        isSource(operator) || matchedShare !== undefined || !consumed.has(`${operator.ordinal} ${port}`)
      if (!isWatched || rows === undefined || tables.length === mostComparedTables) continue
      const sidecar = sidecarSchema.safeParse(await loadSidecar(uri)).data
      const lineage = listLineage(run, operator)
      const steps = lineage.map(({ algoName, params, forEach, inputs }) => [
        algoName,
        params,
        forEach?.list,
        inputs.map(({ fromPort }) => fromPort),
      ])
      tables.push({
        operatorId: operator.id,
        port,
        definition: hashJson([steps, scheduleValues, run.plan.parameters?.map((each) => each.default)]),
        upstream: lineage.slice(1).map(({ id }) => id),
        rows,
        matchedShare,
        columns: (sidecar?.columns ?? [])
          .slice(0, mostColumns)
          .flatMap(({ name, nulls }) => (typeof nulls === 'number' ? { name, nulls } : [])),
        source: identifyContent(run, operator, rows, sidecar),
      })
    }
  }
  const identified = new Set(tables.flatMap(({ operatorId, source }) => (source ? operatorId : [])))
  return { tables, hasOtherSources: producers.some((each) => isSource(each) && !identified.has(each.id)) }
}
