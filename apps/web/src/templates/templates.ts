/** Starting pipelines for the empty canvas. Each is filled in for one data set, so that its first run succeeds. */
import type { JsonObject } from '@celeriac/core'
import { starterCode } from '../steps/step-files.ts'

export const templateIds = ['classify', 'regress', 'search', 'score', 'python', 'explore'] as const
export type TemplateId = (typeof templateIds)[number]

export interface TemplateChoice {
  readonly dataset: number
  /** The column to predict, for templates that train. */
  readonly label: string
  /** Whether the label column may have empty cells. */
  readonly hasEmptyLabels: boolean
  readonly features: readonly { readonly name: string; readonly isText: boolean }[]
  /** For `score`: a reference such as `credit/3`. */
  readonly model: string
}

interface Step {
  readonly id: string
  readonly algorithm: string
  readonly params?: JsonObject
  /** The source of each input port, as `id` or `id.port`. Default: the step before. */
  readonly inputs?: readonly string[]
  /** -1 is left of the middle, 1 right of it. */
  readonly side?: number
}

const quote = (name: string): string => `"${name.replaceAll('"', '""')}"`

const read = (dataset: number, columns?: readonly string[]): Step => ({
  id: 'read',
  algorithm: 'read_file',
  params: { dataset, ...(columns && { columns }) },
})
const split: Step = { id: 'split', algorithm: 'split', params: { test: 0.2, seed: 7 } }

/** `predict` applies the model's own transforms, so the held-out rows go in as they are. */
const measure = (model: string, label: string): readonly Step[] => [
  { id: 'predict', algorithm: 'predict', inputs: ['split.1', model] },
  { id: 'evaluate', algorithm: 'evaluate', params: { target: label } },
]

function train(task: string, { dataset, label, features, hasEmptyLabels }: TemplateChoice): readonly Step[] {
  const conditions = [{ column: label, op: 'present' }]
  return [
    read(dataset, [...features.map(({ name }) => name), label]),
    ...(hasEmptyLabels ? [{ id: 'labelled', algorithm: 'filter', params: { conditions } }] : []),
    split,
    // This trainer takes text columns and missing values as they are.
    { id: 'train', algorithm: 'hist_gbdt', params: { target: label, task }, side: -1 },
    ...measure('train', label),
  ]
}

function search({ dataset, label, features }: TemplateChoice): readonly Step[] {
  const columns = [...features.map(({ name }) => name), label].map(quote).join(',\n  ')
  const texts = features.filter(({ isText }) => isText).map(({ name }) => name)
  const encoding = { columns: texts, max_values: 20, keep_frequent: true }
  const space = { learning_rate: { min: 0.03, max: 0.3, log: true }, max_leaf_nodes: [8, 16, 31] }
  return [
    read(dataset),
    {
      id: 'select',
      algorithm: 'sql',
      params: { query: `SELECT\n  ${columns}\nFROM t1\nWHERE ${quote(label)} IS NOT NULL\n` },
    },
    split,
    ...(texts.length > 0 ? [{ id: 'encode', algorithm: 'one_hot', params: encoding, side: -1 }] : []),
    {
      id: 'search',
      algorithm: 'param_search',
      params: { algorithm: 'hist_gbdt', target: label, folds: 3, method: 'random', trials: 6, space },
      side: -1,
    },
    ...measure('search', label),
  ]
}

const stepsOf: Readonly<Record<TemplateId, (choice: TemplateChoice) => readonly Step[]>> = {
  classify: (choice) => train('classification', choice),
  regress: (choice) => train('regression', choice),
  search,
  score: ({ dataset, model }) => [
    { ...read(dataset), side: -1 },
    { id: 'model', algorithm: 'load_model', params: { model }, inputs: [], side: 1 },
    { id: 'predict', algorithm: 'predict', inputs: ['read', 'model'] },
  ],
  python: ({ dataset }) => [
    read(dataset),
    { id: 'step', algorithm: 'python', params: { code: starterCode } },
  ],
  explore: ({ dataset }) => [
    read(dataset),
    { id: 'query', algorithm: 'sql', params: { query: 'SELECT *\nFROM t1\n' } },
    { id: 'describe', algorithm: 'describe' },
  ],
}

/** The `dag` part of a document. */
export function buildTemplate(id: TemplateId, choice: TemplateChoice): JsonObject {
  const relations: Record<string, JsonObject[]> = {}
  const details: Record<string, JsonObject> = {}
  const rows = new Map<string, number>()
  const steps = stepsOf[id](choice)
  for (const [index, { id: target, algorithm, params, inputs, side = 0 }] of steps.entries()) {
    let row = 0
    for (const [port, from] of (
      inputs ??
      steps
        .slice(0, index)
        .slice(-1)
        .map((step) => step.id)
    ).entries()) {
      const [source = '', output = 0] = from.split('.')
      relations[source] = [
        ...(relations[source] ?? []),
        { target, source_index: Number(output), target_index: port },
      ]
      row = Math.max(row, (rows.get(source) ?? 0) + 1)
    }
    rows.set(target, row)
    details[target] = {
      algo_name: algorithm,
      coordinate: { x: 240 + side * 130, y: row * 105 },
      ...(params && { params }),
    }
  }
  return { operator_rels: relations, operator_details: details }
}
