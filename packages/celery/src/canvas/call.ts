/** These are Celery's rules of partial application, by which a call changes a node. */
import { hasNone } from '../protocol/defined.ts'
import type { TaskObject, TaskValue } from '../protocol/task-value.ts'
import { withStep, type ChordNode, type Node, type TaskNode } from './node.ts'
import type { SignatureDict, SignatureOptions } from '../protocol/signature-dict.ts'

/** A caller gives these arguments and options at call time. */
export interface Call {
  /** These are prepended to the arguments that are there. */
  readonly args: readonly TaskValue[]
  /** These override keyword arguments of the same name. */
  readonly kwargs: TaskObject
  readonly options: SignatureOptions
}

export const emptyCall: Call = { args: [], kwargs: {}, options: {} }

/**
 * Merges the options of a node and a call. Those of the call win, except for the group and the stamps that the node has
 * already. A null in the call changes nothing.
 */
export function mergedOptions(own: SignatureOptions, called: SignatureOptions): SignatureOptions {
  if (hasNone(called)) return own
  const kept = new Set(['group_id', 'stamped_headers', ...(own.stamped_headers ?? [])])
  const merged: Record<string, TaskValue> = { ...own }
  for (const [name, value] of Object.entries(called)) {
    if (value === null || value === undefined) continue
    if (kept.has(name) && hasOption(own, name)) continue
    merged[name] = value
  }
  return merged
}

export const hasOption = (options: SignatureOptions, name: string): boolean =>
  options[name] !== undefined && options[name] !== null

/** Leaves out the options of these names, and those that are null. */
export function without(options: SignatureOptions, ...names: readonly string[]): SignatureOptions {
  const kept: Record<string, TaskValue> = {}
  for (const [name, value] of Object.entries(options)) {
    if (value !== null && value !== undefined && !names.includes(name)) kept[name] = value
  }
  return kept
}

export function withCall<N extends TaskNode | ChordNode>(node: N, call: Call): N {
  if (call.args.length === 0 && hasNone(call.kwargs) && hasNone(call.options)) return node
  const options = mergedOptions(node.options, call.options)
  if (node.immutable) return { ...node, options }
  return {
    ...node,
    args: [...call.args, ...node.args],
    kwargs: { ...node.kwargs, ...call.kwargs },
    options,
  }
}

/** Applies the arguments of a caller. A group passes them to each member, and a chain to its first step. */
export function withArguments(node: Node, args: readonly TaskValue[], kwargs: TaskObject): Node {
  if (args.length === 0 && hasNone(kwargs)) return node
  const call = { args, kwargs, options: {} }
  switch (node.kind) {
    case 'task':
    case 'chord':
      return withCall(node, call)
    case 'group':
      return { ...node, members: node.members.map((member) => withArguments(member, args, kwargs)) }
    case 'chain':
      return withStep(node, 0, (first) => withArguments(first, args, kwargs))
  }
}

/** Gives a `link`, `link_error` or `chain` option as a list. */
export function listOption(
  value: SignatureDict | readonly SignatureDict[] | null | undefined,
): readonly SignatureDict[] {
  if (value === undefined || value === null) return []
  return Array.isArray(value) ? value : [value as SignatureDict]
}
