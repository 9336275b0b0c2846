import { isMapping, lastValueAlgorithm, partsOfType, type JsonValue, type Reference } from '@celeriac/core'
import { isPythonStep } from '../../steps/python-step.ts'
import { parseTimeoutMs } from '../checks/operator-settings.ts'
import type { DagShape } from '../read-shape.ts'
import { yaml11Value } from '../../values/yaml11-values.ts'
import { isRunTime, readDeclaration } from './declared-parameters.ts'
import { holdsReference, leadingId } from './references.ts'

const workflowKinds = ['wait', 'run', 'command', 'http']

/**
 * Whether the document has an edition, waits, fans out, passes values or says how it ends. Such a document has all
 * references on, and its faults are errors. Any other may have been registered with `${{ item }}` as plain text, which
 * must stay so.
 */
export function usesWorkflowSyntax(
  { defaults, details, timeouts, parameters }: DagShape,
  text: string,
): boolean {
  if (defaults.isWorkflow) return true
  if (timeouts.some(({ node }) => parseTimeoutMs(node.value) !== null)) return true
  const declared = parameters?.node.kind === 'mapping' ? parameters.node.entries : null
  const isNew = ({ scope, name, part }: Reference, isEscaped: boolean): boolean => {
    if (isEscaped) return false
    if (scope === 'operators') return leadingId(name, details) !== null
    if (part === undefined) return false
    const [whole = ''] = name.split('.')
    if (scope === 'run') return isRunTime(whole)
    const declaration = readDeclaration(whole, { value: declared?.get(whole)?.node.value ?? null })
    return 'type' in declaration && partsOfType(declaration.type).length > 0
  }
  const hasBraces = text.includes('${{')
  for (const { node } of details.values()) {
    if (node.kind !== 'mapping') continue
    const { value } = node
    const has = (key: string): boolean => (value[key] ?? null) !== null
    // Beside an algorithm or a task, these keys may be notes of the author's.
    if (has('for_each') || (!has('algo_name') && !has('task') && workflowKinds.some(has))) return true
    if (value['trigger_rule'] === 'finally' || value['on_timeout'] === 'skip') return true
    if (yaml11Value(value['allow_failure'] ?? null, ['boolean']) === true) return true
    if (value['algo_name'] === 'last_value' || value['algo_name'] === lastValueAlgorithm) return true
    if (!hasBraces) continue
    const { algo_name: algoName, params = null, args = null, kwargs = null, when = null } = value
    // The code of a Python step takes no references.
    const isStep = typeof algoName === 'string' && isPythonStep(algoName)
    const filled: JsonValue =
      isStep && isMapping(params) ? [params['params'] ?? null, params['args'] ?? null] : params
    if (holdsReference([filled, args, kwargs, when], isNew)) return true
  }
  return false
}
