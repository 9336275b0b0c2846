import type { Completion, CompletionContext, CompletionResult } from '@codemirror/autocomplete'
import { spellManifest } from '@celeriac/dag'
import { plainName } from '../../api/algorithm-names.ts'
import type { Algorithms } from '../../api/algorithms.ts'
import type { DagDocument } from '../../document/document.ts'
import { flowKeys } from '../../document/flow-operators.ts'
import { referenceChoices } from '../../forms/reference-choices.ts'

export interface CompletionSources {
  readonly document: DagDocument
  readonly algorithms: Algorithms
  readonly nameOf: (algorithm: string) => string
  /** Those that arrive at an operator; empty where nobody knows. */
  readonly columnsOf: (operator: string) => readonly string[]
}

const detailKeys = [
  'algo_name',
  'params',
  'cn_name',
  'coordinate',
  'retries',
  'timeout',
  'on_timeout',
  'allow_failure',
  'for_each',
  'max_active',
  ...flowKeys,
  'trigger_rule',
  'cleans_up',
  'when',
  'cache',
  'materialize',
  'sensitive',
  'silence',
  'lock',
  'pool',
  'priority',
  'resources',
  'task',
  'args',
  'kwargs',
  'queue',
  'broker',
  'executor',
  'platform',
  'conf',
  'depends_on',
]
const indentOf = (line: string): number => line.length - line.trimStart().length

/** The keys above a line, outermost first: those of less and less indentation. */
function keysAbove(text: string, indent: number): readonly string[] {
  const keys: string[] = []
  let least = indent
  for (const line of text.split('\n').toReversed()) {
    const key = /^\s*(?:- )?["']?([^"':#]+)["']?\s*:/.exec(line)?.[1]
    if (key === undefined || indentOf(line) >= least) continue
    least = indentOf(line)
    keys.unshift(key)
    if (least === 0) break
  }
  return keys
}

/** Ids, algorithms, parameters and columns, where each of them can stand. */
export function completeYaml(
  context: CompletionContext,
  { document, algorithms, nameOf, columnsOf }: CompletionSources,
): CompletionResult | null {
  const line = context.state.doc.lineAt(context.pos)
  const before = line.text.slice(0, context.pos - line.from)
  const word = /[\w.-]*$/.exec(before)?.[0] ?? ''
  if (word === '' && !context.explicit) return null
  const result = (options: readonly Completion[]): CompletionResult | null =>
    options.length === 0 ? null : { from: context.pos - word.length, options, validFor: /^[\w.-]*$/ }
  const plain = (names: Iterable<string>, type: string): readonly Completion[] =>
    [...names].map((label) => ({ label, type }))

  if (/algo_name\s*:\s*[\w]*$/.test(before))
    return result(
      [...algorithms.values()].flatMap((manifest) =>
        [...new Set([plainName(manifest), manifest.algo_name])].map((label, at) => ({
          label,
          type: 'class',
          detail: nameOf(label),
          boost: -at,
        })),
      ),
    )
  const above = keysAbove(context.state.doc.sliceString(0, line.from), indentOf(line.text))
  const place = above.indexOf('operator_details')
  // Among an operator's details, `target` is the label column.
  const isEdge = place === -1 && /["']?target["']?\s*:\s*["']?[\w.-]*$/.test(before)
  if (isEdge || /(operator_list|depends_on)\s*:.*$/.test(before))
    return result(plain(document.operators.keys(), 'variable'))

  const id = place === -1 ? undefined : above[place + 1]
  if (id === undefined) return null
  if (/\$\{\{\s*[\w.-]*$/.test(before)) return result(plain(referenceChoices(document, id), 'variable'))
  const { algoName, params } = document.operators.get(id) ?? {}
  const manifest = algorithms.get(algoName ?? '')
  if (/:\s*\[?[^:]*$/.test(before) && before.includes(':')) return result(plain(columnsOf(id), 'property'))
  if (above[place + 2] === 'params' && manifest !== undefined)
    return result(
      Object.entries(spellManifest(manifest, algoName ?? '', params).params.properties).map(
        ([label, { title }]) => ({
          label,
          type: 'property',
          detail: title,
          apply: `${label}: `,
        }),
      ),
    )
  return above.length === place + 2
    ? result(detailKeys.map((label) => ({ label, type: 'keyword', apply: `${label}: ` })))
    : null
}
