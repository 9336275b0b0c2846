import { stringifyDecoded, type JsonObject, type JsonValue } from '@celeriac/core'
import type { YamlNode, YamlScalar } from '@celeriac/dag'
import { isEqual, isList, isObject, isReordered } from '../json.ts'
import type { TextEdit } from '../text-edits.ts'
import { changeBlockList, changeBlockMapping } from './block-edits.ts'
import { EditList } from './edit-list.ts'
import type { Editing } from './editing.ts'
import { changeFlowList, changeFlowMapping } from './flow-edits.ts'
import { printBlockText } from './print-block-text.ts'
import { flowStyleOf, printLike, writingOf } from './print.ts'

/** The smallest edits that make the text say `wanted`; null when it cannot be done without writing it anew. */
export function editsFor(text: string, root: YamlNode, wanted: JsonObject): readonly TextEdit[] | null {
  const editing: Editing = {
    text,
    writing: writingOf(text, root),
    flow: flowStyleOf(text, root),
    isJson:
      root.kind === 'mapping' && root.isFlow && /^\{\s*["}]/.test(text.slice(root.start, root.start + 200)),
    edits: new EditList(),
    change: (node, value) =>
      isEqual(node.value, value) || editing.edits.attempt(() => changeIn(editing, node, value)),
  }
  return editing.change(root, wanted) ? editing.edits.toEdits(text) : null
}

function changeIn(editing: Editing, node: YamlNode, wanted: JsonValue): boolean {
  if (node.isAlias) return false
  if (node.kind === 'scalar')
    return !isObject(wanted) && !isList(wanted) && changeScalar(editing, node, wanted)
  if (node.kind === 'mapping') {
    if (!isObject(wanted) || isReordered(node.value, wanted)) return false
    return node.isFlow ? changeFlowMapping(editing, node, wanted) : changeBlockMapping(editing, node, wanted)
  }
  if (!isList(wanted)) return false
  return node.isFlow ? changeFlowList(editing, node, wanted) : changeBlockList(editing, node, wanted)
}

function changeScalar({ text, edits, isJson }: Editing, node: YamlScalar, wanted: JsonValue): boolean {
  // An empty value has no place of its own, and a tag says how the old one was read.
  if (node.form === 'empty' || text.slice(node.outer, node.start).includes('!')) return false
  if (node.form === 'literal' || node.form === 'folded') return printBlockText(text, node, wanted, edits)
  // An empty text, such as that of a new row, had to be quoted, so its quotes are no choice of style.
  const form = node.value === '' && node.form === 'single' ? 'plain' : node.form
  edits.replace(node.start, node.end, isJson ? stringifyDecoded(wanted) : printLike(wanted, form))
  return true
}
