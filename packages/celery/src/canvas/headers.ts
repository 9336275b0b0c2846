import type { TaskObject } from '../protocol/task-value.ts'
import { withHeader } from './links.ts'
import { withOptions, type Node } from './node.ts'

/** Adds message headers to every task of a canvas, but not to its callbacks. */
export function addHeaders(given: Node, headers: TaskObject): Node {
  const add = (inner: Node): Node => addHeaders(inner, headers)
  // The headers of a composite take the place of its members' headers.
  const hasOwn = given.kind === 'task' || Boolean(given.options.headers)
  const node = hasOwn ? withOptions(given, { headers: { ...given.options.headers, ...headers } }) : given
  switch (node.kind) {
    case 'task':
      return node
    case 'chain':
      return { ...node, steps: node.steps.map(add) }
    case 'group':
      return { ...node, members: node.members.map(add) }
    case 'chord':
      return { ...withHeader(node, add), body: add(node.body) }
  }
}
