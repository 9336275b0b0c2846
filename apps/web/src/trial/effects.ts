import { isPythonStep } from '@celeriac/dag'
import { manifestOf, type DagDocument, type Operator } from '../document/document.ts'

export type EffectKind = 'table' | 'file' | 'dataset' | 'model' | 'command' | 'http' | 'dag' | 'task' | 'code'

/** Something that an operator does outside its run, and that a trial does too. */
export interface Effect {
  readonly operator: Operator
  readonly kind: EffectKind
  /** The table, path or connection, as the document writes it. */
  readonly target: string
}

/** The kind of effect, and the parameters that name its target. */
const effects: Readonly<Record<string, readonly [EffectKind, ...string[]]>> = {
  write_sql: ['table', 'connection', 'table', 'mode'],
  write_file: ['file', 'path'],
  write: ['table', 'connection', 'table', 'path', 'mode'],
  write_dataset: ['dataset', 'id', 'name'],
  model_deploy: ['model', 'name'],
  model_import: ['model', 'name'],
  command: ['command', 'connection'],
  http: ['http', 'connection', 'method', 'path'],
  run: ['dag', 'dag'],
}

/** Built-in algorithms that are not deterministic, or have no outputs, and still only read. */
const readers = /^(sql|join|collect|condition|values|load_model|(read|wait)_(sql|jdbc|file|table)|test_\w+)$/

export const listEffects = (document: DagDocument, ids: readonly string[]): readonly Effect[] =>
  ids.flatMap((id) => {
    const operator = document.operators.get(id)
    return (operator && findEffect(document, operator)) ?? []
  })

function findEffect({ manifests }: DagDocument, operator: Operator): Effect | null {
  const { taskName, flow, algoName, params } = operator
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
  if (flow !== null || manifest === undefined || readers.test(name)) return null
  // Code cannot be inspected. Without outputs it exists for its effects, and a manifest can declare that it has some.
  const isDeclared =
    !isPythonStep(algoName) && (manifest.deterministic === false || manifest.category === 'deploy')
  return isDeclared || manifest.outputs.length === 0 ? { operator, kind: 'code', target: '' } : null
}
