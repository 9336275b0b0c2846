/**
 * Checks a call that was not made through its task, but whose task the caller declares. Without the check, an older worker
 * would drop a new field of a nested object instead of waiting for a newer worker.
 */
import type { SignatureOptions, TaskNode } from '@celeriac/celery'
import { Signature, type AnySignature } from '../canvas/signature.ts'
import type { DeclaredTasks } from './declared-tasks.ts'
import type { SentArguments } from './task-arguments.ts'
import { andThen, type MaybePromise } from './task-schema.ts'
import { checkedHeader } from './unknown-keys.ts'

export interface NamedCall {
  readonly call: AnySignature
  readonly options: SignatureOptions
}

/** Never throws. A call that the schema rejects is sent as it is, because the worker may have other code. */
export function checkNamedCall(given: NamedCall, tasks: DeclaredTasks): MaybePromise<NamedCall> {
  const { node } = given.call
  if (node.kind !== 'task' || !hasObjects(node)) return given
  try {
    const checked = tasks.find(node.task)?.checkCall(node.args, node.kwargs) ?? node
    const marked = andThen(checked, (sent: SentArguments) => markChecked(given, node, sent))
    return marked instanceof Promise ? marked.catch(() => given) : marked
  } catch {
    return given
  }
}

const hasObjects = ({ args, kwargs }: TaskNode): boolean =>
  [...args, ...Object.values(kwargs)].some((value) => typeof value === 'object' && value !== null)

function markChecked(
  given: NamedCall,
  node: TaskNode,
  { args, kwargs, isChecked }: SentArguments,
): NamedCall {
  // The compiler does not check a call by name, so a misspelled field stays for the worker to report.
  const hasUnknownField = Object.entries(node.kwargs).some(
    ([key, value]: [string, unknown]) => value !== undefined && !Object.hasOwn(kwargs, key),
  )
  if (isChecked !== true || hasUnknownField) return given
  const mark = (options: SignatureOptions): SignatureOptions => ({
    ...options,
    headers: { ...options.headers, [checkedHeader]: node.task },
  })
  return {
    call: Signature.ofNode({ ...node, args, kwargs, options: mark(node.options) }),
    // The headers of a call replace those of its signature.
    options: given.options.headers === undefined ? given.options : mark(given.options),
  }
}
