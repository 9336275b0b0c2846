/** The references that a field of an operator can hold. */
import { runTimeTypes } from '@celeriac/core'
import { createContext } from 'react'
import type { DagDocument, Operator } from '../document/document.ts'
import type { FlowKind } from '../document/flow-operators.ts'
import { objectIn } from '../document/json.ts'
import { reachedFrom } from '../document/ports.ts'

const flowValues: Readonly<Record<FlowKind, readonly string[]>> = {
  duration: [],
  time: [],
  file: ['path', 'paths', 'count'],
  sql: [''],
  answer: ['status', 'body', ''],
  approval: ['by', 'comment'],
  run: ['run_id', ''],
  command: ['stdout', 'exit_code', ''],
  http: ['status', 'body', ''],
}

/** An empty name stands for values that are known only once the operator has run. */
function valueNames({ flow, taskName, algoName, params }: Operator): readonly string[] {
  if (flow === 'run' && params['output'] === undefined) return ['run_id']
  if (flow !== null) return flowValues[flow]
  if (taskName !== null) return ['result', '']
  if (algoName === 'last_value' || algoName === 'algo_local_last_value') return ['result', 'run_id']
  return algoName === 'values' || algoName === 'algo_local_values' ? ['items', 'count'] : ['']
}

/** The names that may stand between the braces. One that ends with a dot is left for the person to finish. */
export function referenceChoices(document: DagDocument, id: string): readonly string[] {
  const downstream = reachedFrom(document, id, 'downstream')
  const sources = [...document.operators.values()].filter(
    (other) => other.id !== id && !downstream.has(other.id),
  )
  return [
    ...(document.operators.get(id)?.details['for_each'] == null ? [] : ['item']),
    ...Object.keys(objectIn(document.data['parameters'])).map((name) => `parameters.${name}`),
    ...sources.flatMap((source) => valueNames(source).map((name) => `operators.${source.id}.${name}`)),
    ...[...Object.keys(runTimeTypes), 'id', 'trigger'].map((name) => `run.${name}`),
  ]
}

/** The ways to finish a text that ends in an open reference. Null if it does not. */
export function completeReference(text: string, choices: () => readonly string[]): readonly string[] | null {
  const open = /\$(?:\{(?:\{\s*([^{}$]*))?)?$/.exec(text)
  if (open === null) return null
  const start = `${text.slice(0, open.index)}\${{ `
  return choices()
    .filter((name) => name.startsWith(open[1] ?? ''))
    .map((name) => start + (name.endsWith('.') ? name : `${name} }}`))
}

/** Lists the choices of the operator whose form this is. Null where fields take no references. */
export const ReferenceChoicesContext = createContext<(() => readonly string[]) | null>(null)
