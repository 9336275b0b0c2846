import {
  labelReceiptSchema,
  labelsQuerySchema,
  modelDaysQuerySchema,
  modelDaysSchema,
  modelSignatureSchema,
  newModelParamsSchema,
  predictionLogBodySchema,
  predictionLogSchema,
} from '@celeriac/contracts'
import type { PredictionLogSettings, Store } from '@celeriac/core'
import { fieldProblem, invalidInput, jsonBody } from '@celeriac/runtime/http'
import { modelParams } from '../http/path-params.ts'
import { defineRoute, type Route } from '../http/route.ts'
import { labelsBody, listRecentVersions, receiveLabels, type ReceiveLabelsDeps } from './receive-labels.ts'
import { findModelVersion } from './routes.ts'

export interface MonitoringDeps extends ReceiveLabelsDeps {
  readonly modelChanged: (name: string) => void
}

const neverOn: PredictionLogSettings = { isOn: false, key: null, inputs: [], sample: 1, keepDays: 30 }
const mostDays = 1_000
const answers = { 200: { description: 'The settings of the log', schema: predictionLogSchema } }
const exampleSettings = { key: 'order', inputs: ['plan'], sample: 1, keep_days: 30 }
const exampleDay = {
  version: 2,
  day: '2027-01-04',
  predictions: 1_200,
  labels: 950,
  loss: 'mae',
  error: 7.1,
  held_out: 5.5,
  worse: true,
  metrics: { rmse: 9.3, bias: -4.2 },
  measured_at: '2027-01-05T03:00:00.000Z',
}

export const modelMonitoringRoutes: readonly Route<MonitoringDeps>[] = [
  defineRoute('GET /api/v1/models/{name}/log', {
    operationId: 'getPredictionLog',
    reads: 'model',
    summary: 'Shows the settings of the prediction log.',
    access: 'viewer',
    params: modelParams,
    answers,
    errors: ['NOT_FOUND_MODEL'],
    examples: { PredictionLog: { name: 'churn', enabled: true, ...exampleSettings } },
    handle: async ({ params: { name } }, { store }) => showSettings(name, await loadSettings(name, store)),
  }),
  defineRoute('PUT /api/v1/models/{name}/log', {
    operationId: 'startPredictionLog',
    summary: 'Turns the prediction log on, or changes its settings.',
    description:
      'An omitted field keeps its value. A new log has no key and no inputs, and keeps every row for 30 days.',
    access: 'admin',
    ownership: 'model',
    audit: {
      action: 'model.log_start',
      text: 'the prediction log of a model was turned on or changed',
      target: ({ name }) => name,
    },
    // The name becomes a folder.
    params: modelParams.extend({ name: newModelParamsSchema.shape.name.describe('Name of the model.') }),
    body: jsonBody(predictionLogBodySchema, { optional: true }),
    answers,
    errors: ['NOT_FOUND_MODEL'],
    examples: { PredictionLogBody: exampleSettings },
    async handle({ params: { name }, body }, { store, modelChanged }) {
      const old = await loadSettings(name, store)
      const {
        key = old.key,
        inputs = old.inputs,
        sample = old.sample,
        keep_days: keepDays = old.keepDays,
      } = body
      await requireInputs(
        name,
        inputs.filter((input) => !old.inputs.includes(input)),
        store,
      )
      const settings = { isOn: true, key, inputs: [...new Set(inputs)], sample, keepDays }
      await store.setPredictionLog(name, settings)
      modelChanged(name)
      return showSettings(name, settings)
    },
  }),
  defineRoute('DELETE /api/v1/models/{name}/log', {
    operationId: 'stopPredictionLog',
    summary: 'Turns the prediction log off. Its rows take labels until they expire.',
    access: 'admin',
    ownership: 'model',
    audit: {
      action: 'model.log_stop',
      text: 'the prediction log of a model was turned off',
      target: ({ name }) => name,
    },
    params: modelParams,
    answers,
    errors: ['NOT_FOUND_MODEL'],
    async handle({ params: { name } }, { store, modelChanged }) {
      const old = await loadSettings(name, store)
      const settings = { ...old, isOn: false }
      if (old.isOn) await store.setPredictionLog(name, settings)
      modelChanged(name)
      return showSettings(name, settings)
    },
  }),
  defineRoute('POST /api/v1/models/{name}/labels', {
    operationId: 'addLabels',
    summary: 'Stores the true values of logged predictions.',
    description: [
      'The body is JSON, or a file of up to 256 MiB in any format of a data set. A label applies to the last earlier prediction',
      'of its key, and replaces the label that it had. Unusable rows are counted and named, and the others are stored.',
    ].join('\n'),
    access: 'editor',
    ownership: 'model',
    audit: {
      action: 'model.labels',
      text: 'labels were added to a prediction log',
      target: ({ name }) => name,
    },
    params: modelParams,
    query: labelsQuerySchema,
    body: labelsBody,
    answers: { 200: { description: 'The labels are stored', schema: labelReceiptSchema } },
    errors: ['NOT_FOUND_MODEL', 'CONFLICT_MODEL_NOT_LOGGED', 'VALIDATION_DATASET_MALFORMED', 'STORE_FULL'],
    examples: {
      LabelsBody: { labels: [{ key: 'A-1041', label: 1 }] },
      LabelReceipt: {
        stored: 1,
        empty: 0,
        rejected: 0,
        rejected_rows: [],
        unsampled: 0,
        unknown: 0,
        unknown_keys: [],
        warnings: [],
      },
    },
    handle: async ({ params, body, query }, deps) => ({
      status: 200,
      body: await receiveLabels(params.name, body, query, deps),
    }),
  }),
  defineRoute('GET /api/v1/models/{name}/days', {
    operationId: 'listModelDays',
    reads: 'model',
    summary: 'Lists the error of each version by day, as `monitor_model` has recorded it.',
    access: 'viewer',
    params: modelParams,
    query: modelDaysQuerySchema,
    answers: { 200: { description: 'The live error beside the held-out error', schema: modelDaysSchema } },
    errors: ['NOT_FOUND_MODEL'],
    examples: { ModelDays: { name: 'delivery', days: [exampleDay] } },
    async handle({ params: { name }, query: { version } }, { store }) {
      await findModelVersion({ name, version }, store)
      const found = await store.listModelDays({ name, version, limit: mostDays })
      const days = found.map(({ name: _name, heldOut, isWorse, measuredAt, ...day }) => ({
        ...day,
        held_out: heldOut,
        worse: isWorse,
        measured_at: new Date(measuredAt).toISOString(),
      }))
      return { status: 200, body: { name, days } }
    },
  }),
]

async function loadSettings(name: string, store: Store): Promise<PredictionLogSettings> {
  const settings = await store.findPredictionLog(name)
  if (settings === null) await findModelVersion({ name }, store)
  return settings ?? neverOn
}

const showSettings = (name: string, { isOn, key, inputs, sample, keepDays }: PredictionLogSettings) => ({
  status: 200,
  body: { name, enabled: isOn, key, inputs: [...inputs], sample, keep_days: keepDays },
})

/** A misspelt input would otherwise be missed only weeks later, when somebody trains on the log. */
async function requireInputs(name: string, inputs: readonly string[], store: Store): Promise<void> {
  const known = new Set<string>()
  for (const { deployment } of await listRecentVersions(name, store)) {
    const signature = modelSignatureSchema.safeParse(deployment['signature']).data
    // The registry lacks very long signatures.
    if (signature === undefined) return
    for (const input of signature.inputs) known.add(input.name)
  }
  const unknown = inputs.find((input) => !known.has(input))
  if (unknown === undefined) return
  throw invalidInput(`the model has no input ${JSON.stringify(unknown)}`, [
    fieldProblem('body.inputs', `choose among ${[...known].join(', ').slice(0, 500)}`),
  ])
}
