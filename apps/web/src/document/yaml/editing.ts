import type { JsonValue } from '@celeriac/core'
import type { YamlNode } from '@celeriac/dag'
import type { EditList } from './edit-list.ts'
import type { FlowStyle, Writing } from './print.ts'

/** What the changes of one text share. */
export interface Editing {
  readonly text: string
  readonly writing: Writing
  /** Of flow collections that tell nothing themselves. */
  readonly flow: FlowStyle | null
  /** The whole document is JSON, and has to stay so. */
  readonly isJson: boolean
  readonly edits: EditList
  /** Changes a value where it stands; false when it has to be written anew as a whole. */
  readonly change: (node: YamlNode, wanted: JsonValue) => boolean
}
