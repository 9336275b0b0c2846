/** Describes the task of a training, and suggests an HTTP request and the next command. */
import type { Client } from '@celeriac/client'
import type { ModelSignature } from '@celeriac/contracts'
import type { TaskView } from '@celeriac/contracts/http'
import { shellWord } from '@celeriac/core'
import { httpPortSetting } from '@celeriac/runtime/config'
import { join, relative } from 'node:path'
import type { RemoteFlags } from '../../cli.ts'
import { placeOf } from '../../client/place.ts'
import { readSettings, standalonePort } from '../../config.ts'

/** A wider row would fill the screen. */
const mostInputs = 50

/** The trainer decides the task, so it is read from the metrics. */
export function describeTask({ result }: TaskView, target: string | undefined): string[] {
  const { classes, positives, rows, ...metrics } = result?.metrics ?? {}
  if (target === undefined || result === null) return []
  const labels =
    typeof classes === 'number'
      ? ` with ${classes} classes`
      : positives !== undefined && result.positive_label !== undefined
        ? ` with 2 classes, of which ${JSON.stringify(result.positive_label)} is positive`
        : ''
  const isRegression = Object.keys(metrics).some((name) => name.endsWith('rmse'))
  const task = isRegression ? 'regression' : `classification${labels}`
  return [
    `predicting ${JSON.stringify(target)}: ${task}${typeof rows === 'number' ? `; measured on ${rows} rows` : ''}`,
  ]
}

export async function adviseNextStep(
  client: Client,
  { result }: TaskView,
  {
    dataset,
    isOnDemand,
    flags,
  }: { readonly dataset: number; readonly isOnDemand: boolean; readonly flags: RemoteFlags },
): Promise<string[]> {
  if (result === null) return []
  if (result.model === null) return ['next: to predict with such a model, train again with --deploy NAME']
  const { name, version } = result.model
  const predict = `next: celeriac predict ${shellWord(name)} NEW.csv`
  const { primary } = await client.getModelRoute(name)
  if (primary?.version === version)
    return [
      `over HTTP${isOnDemand ? ', while `celeriac standalone` runs' : ''}:`,
      ...(await writeRequest(client, result.model, dataset, { isOnDemand, flags })),
      predict,
    ]
  // A held version has been explained already, and one with objections should not be advertised.
  const { deployment } = await client.getModelVersion(name, version)
  if ('held' in deployment || 'objections' in deployment) return [`${predict} --version ${version}`]
  return [
    `warning: v${version} does not answer by default${primary === null ? '' : `; v${primary.version} still does`}. To serve it: celeriac models promote ${shellWord(name)} --version ${version}`,
    `${predict} --version ${version}`,
  ]
}

/** The request has the first complete row of the training data, so that it works when it is pasted. */
async function writeRequest(
  client: Client,
  { name, version }: { readonly name: string; readonly version: number },
  dataset: number,
  { isOnDemand, flags }: { readonly isOnDemand: boolean; readonly flags: RemoteFlags },
): Promise<string[]> {
  const { signature } = await client.getModelVersion(name, version)
  const inputs = (signature as ModelSignature | null)?.inputs ?? []
  const preview = await client.previewDataset(dataset, { rows: 50 }).catch(() => null)
  const places = new Map(preview?.columns.map((column, place) => [column.name, place]))
  const rows = (preview?.rows ?? []).map((cells) =>
    inputs.map((input) => [input.name, readCell(cells[places.get(input.name) ?? -1], input.type)] as const),
  )
  const row = rows.find((cells) => cells.every(([, cell]) => cell !== null)) ?? rows[0] ?? []
  const isShown = row.length > 0 && row.length <= mostInputs
  const body = JSON.stringify({ rows: [isShown ? Object.fromEntries(row) : { INPUT: 'VALUE' }] })
  const { server, dataDir, isConfigured } = await placeOf(flags)
  const token = isConfigured
    ? '$CELERIAC_API_TOKEN'
    : `$(cat ${shellWord(relative('.', join(dataDir, 'token')))})`
  const { httpPort } = (await readSettings({ httpPort: httpPortSetting(standalonePort) }, { ...flags }))
    .config
  const url = `${isOnDemand ? `http://127.0.0.1:${httpPort || standalonePort}` : server.replace(/\/+$/, '')}/api/v1/models/${encodeURIComponent(name)}/predict`
  return [
    `  curl -H "Authorization: Bearer ${token}" -H 'Content-Type: application/json' \\`,
    `    -d ${shellWord(body)} ${/^[\w:./%-]+$/.test(url) ? url : shellWord(url)}`,
  ]
}

/** A preview has every cell as text. */
function readCell(cell: string | null | undefined, type: string): string | number | boolean | null {
  if (cell == null) return null
  return type === 'number' ? Number(cell) : type === 'boolean' ? cell === 'true' : cell
}
