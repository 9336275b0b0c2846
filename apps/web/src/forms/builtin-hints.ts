/**
 * Hints for the forms of built-in algorithms. They stay out of the manifests, where
 * `x-columns` also changes how features are chosen.
 */
import type { JsonObject } from '@celeriac/core'
import type { AlgorithmManifest, ParamSpec } from '@celeriac/dag'

/** `x-key` and `x-value` name the two headings of a map, below `fields` in the texts. `x-choices` names a group below `choices`. */
const columnTo = (value: string): JsonObject => ({ 'x-columns': true, 'x-value': value })
const rename = { ...columnTo('newName'), 'x-key': 'oldName' }
const prominent = { 'x-prominent': true }

const hints: readonly (readonly [RegExp, JsonObject])[] = [
  [/^(?:cast|read_file)\.types$/, columnTo('type')],
  [/^(?:select_columns|read_file)\.rename$/, rename],
  [/^select_columns\.order$/, { 'x-rows': true, items: { type: 'string', 'x-columns': true } }],
  [/^group_by\.aggregates$/, columnTo('functions')],
  [/^binning\.edges$/, { ...columnTo('edges'), ...prominent }],
  [/^binning\.keep_original$/, prominent],
  [/^binning\.(?:y_col|target|columns|exclude|method)$/, { 'x-last': true }],
  [/^fill_missing\.strategies$/, columnTo('strategy')],
  [/^label_encode\.template$/, columnTo('values')],
  [/^model_\w+\.class_weight$/, { 'x-key': 'label', 'x-value': 'weight' }],
  [/^python\.mlflow$/, { 'x-connection': true }],
  [/^python\.schema$/, { 'x-json': true }],
  [/^split_data\.split_type$/, { 'x-choices': 'split' }],
  [/^standardize\.ddof$/, { 'x-choices': 'ddof' }],
  [/^join\.keys$/, { 'x-paired-with': 'right_keys' }],
  [/^join\.how$/, { 'x-choices': 'join' }],
  [/^flag_rows\.op$/, { 'x-choices': 'op' }],
  [/^flag_rows\.value$/, { 'x-cell-of': true }],
  [/^trim_text\.case$/, { 'x-choices': 'case' }],
  [/^filter\.expression$/, { 'x-last': true }],
  [
    /^read_file\.(?:uri|path|connection|format|refresh|upload|max_pages|http_timeout)$/,
    { 'x-for-path': true },
  ],
  [/^filter\.match$/, { 'x-choices': 'match' }],
  [/^(?:load|monitor)_model\.model$/, { 'x-model': 'version' }],
  [/^read_predictions\.model$/, { 'x-model': 'name' }],
  [
    /^write_dataset\.id$/,
    { format: 'dataset-id', title: 'Or replace a data set', 'x-cn-title': '或替换现有数据集' },
  ],
  [/^compare_models\.algorithms$/, { 'x-trainers': true, ...prominent }],
  [/^param_search\.(?:method|trials|metric)$/, prominent],
]

export function withHints(manifest: AlgorithmManifest): AlgorithmManifest {
  const algorithm = manifest.algo_name.replace(/^algo_(?:local|dc)_/, '')
  const specs = Object.entries(manifest.params.properties).map(([name, spec]): [string, ParamSpec] => [
    name,
    { ...spec, ...hints.find(([place]) => place.test(`${algorithm}.${name}`))?.[1] },
  ])
  return { ...manifest, params: { ...manifest.params, properties: Object.fromEntries(specs) } }
}
