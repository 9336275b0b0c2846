import { isPythonStep } from '@celeriac/dag'
import { manifestOf, type DagDocument, type Operator } from '../document/document.ts'

export type EffectKind =
  'table' | 'file' | 'dataset' | 'model' | 'command' | 'http' | 'dag' | 'task' | 'code' | 'other'

/** Something that an operator does outside its run, and that a trial does too unless it is dry. */
export interface Effect {
  readonly operator: Operator
  readonly kind: EffectKind
  /** The table, path or connection, as the document writes it. */
  readonly target: string
}

/** The kind of effect, and the parameters that name its target. */
const effects: Readonly<Record<string, readonly [EffectKind, ...string[]]>> = {
  write_sql: ['table', 'connection', 'table', 'mode'],
  execute_sql: ['table', 'connection'],
  write_file: ['file', 'path'],
  write: ['table', 'connection', 'table', 'path', 'mode'],
  write_dataset: ['dataset', 'id', 'name'],
  model_deploy: ['model', 'name'],
  model_import: ['model', 'name'],
  command: ['command', 'connection'],
  http: ['http', 'connection', 'method', 'path'],
  run: ['dag', 'dag'],
}

export const listEffects = (document: DagDocument, ids: readonly string[]): readonly Effect[] =>
  ids.flatMap((id) => {
    const operator = document.operators.get(id)
    return (operator && findEffect(document, operator)) ?? []
  })

function findEffect({ manifests }: DagDocument, operator: Operator): Effect | null {
  const { taskName, flow, params } = operator
  if (taskName !== null) return { operator, kind: 'task', target: taskName }
  const manifest = manifestOf(manifests, operator)
  const name = flow ?? manifest?.algo_name.replace(/^algo_(local|dc)_/, '') ?? ''
  const [kind, ...fields] = (Object.hasOwn(effects, name) ? effects[name] : undefined) ?? []
  if (kind !== undefined) {
    const parts = fields
      .map((field) => params[field])
      .filter((part) => typeof part === 'string' || typeof part === 'number')
    return { operator, kind, target: parts.join(' · ') }
  }
  if (flow !== null || manifest === undefined) return null
  if (manifest.effects?.every((each) => each === 'code') !== true)
    return { operator, kind: 'other', target: '' }
  // Code cannot be inspected, and runs in a dry run too. Without outputs it exists for its effects.
  const isSuspect =
    manifest.effects.length > 0 && (manifest.outputs.length === 0 || !isPythonStep(operator.algoName))
  return isSuspect ? { operator, kind: 'code', target: '' } : null
}
