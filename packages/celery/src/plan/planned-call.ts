import { listOption } from '../canvas/call.ts'
import type { TaskNode } from '../canvas/node.ts'
import {
  newCall,
  type Mutable,
  type SignatureOptions,
  type TaskCall,
  type TaskValue,
} from '../protocol/index.ts'
import type { PlannedCall, PublishStep } from './canvas-step.ts'
import type { PlanContext } from './plan-draft.ts'

/** These options of a signature become fields of its call. All others say how and when the call is delivered. */
const fieldOfOption = new Map<string, keyof TaskCall>([
  ['task_id', 'id'],
  ['root_id', 'rootId'],
  ['parent_id', 'parentId'],
  ['group_id', 'group'],
  ['group_index', 'groupIndex'],
  ['chord', 'chord'],
  ['chain', 'chain'],
  ['link', 'callbacks'],
  ['link_error', 'errbacks'],
  ['reply_to', 'replyTo'],
  ['retries', 'retries'],
  ['shadow', 'shadow'],
  ['headers', 'headers'],
  ['ignore_result', 'ignoreResult'],
  ['replaced_task_nesting', 'replacedTaskNesting'],
  ['stamped_headers', 'stampedHeaders'],
  ['origin', 'origin'],
  ['argsrepr', 'argsrepr'],
  ['kwargsrepr', 'kwargsrepr'],
])

/** Gives the options with which {@link publishStep} makes the same call again. */
export const optionsOfCall = (call: TaskCall): SignatureOptions => ({
  ...(call.stampedHeaders === null ? {} : call.stamps),
  ...Object.fromEntries([...fieldOfOption].map(([option, field]) => [option, call[field] ?? null])),
  expires: call.expires,
  time_limit: call.timelimit[0],
  soft_time_limit: call.timelimit[1],
  priority: call.priority,
  ...call.properties,
})

/**
 * Plans the publication of one task. A task that is published while another runs becomes its child and shares its root.
 * A retry or a replacement has the id of the running task, so it keeps the parent of that task instead.
 */
export function publishStep({ task, args, kwargs, options }: TaskNode, context: PlanContext): PublishStep {
  const { current } = context
  const call: Mutable<PlannedCall> = newCall(options.task_id ?? context.newId(), task, args, kwargs)
  call.ignoreResult = null
  call.replyTo = context.replyTo
  call.rootId = current?.rootId ?? call.id
  call.parentId = current?.id ?? null
  const delivery = assignOptions(call, options)
  if (call.parentId === call.id) call.parentId = current?.parentId ?? null
  const inherited = current?.priority ?? null
  if (inherited !== null && (!options.root_id || !options.parent_id)) delivery['priority'] ??= inherited
  return { kind: 'publish', call, delivery }
}

/** Sorts the options into fields of the call and stamps, and returns the rest. */
function assignOptions(call: Mutable<PlannedCall>, options: SignatureOptions): Record<string, TaskValue> {
  const fields: Record<string, TaskValue> = call
  const rest: Record<string, TaskValue> = {}
  for (const name in options) {
    const value = options[name] ?? null
    const field = fieldOfOption.get(name)
    // Options come over the wire unchecked, and a worker would refuse a call in which these are not texts.
    if (value === null || (textOptions.has(name) && typeof value !== 'string')) continue
    if (field !== undefined) fields[field] = value
    else if (!options.stamped_headers?.includes(name)) rest[name] = value
  }
  const stamps: Record<string, TaskValue> = call.stamps
  for (const name of options.stamped_headers ?? [])
    if (options[name] !== undefined) stamps[name] = options[name]
  call.callbacks = options.link ? listOption(options.link) : null
  call.errbacks = options.link_error ? listOption(options.link_error) : null
  return rest
}

const textOptions: ReadonlySet<string> = new Set(['origin', 'argsrepr', 'kwargsrepr'])
