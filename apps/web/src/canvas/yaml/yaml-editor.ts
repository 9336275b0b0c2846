/** The editor of the document's text. Loaded when it is opened first. */
import { autocompletion, type CompletionSource } from '@codemirror/autocomplete'
import { yaml } from '@codemirror/lang-yaml'
import { openTextEditor, type TextEditor, type TextEditorOptions } from '../../ui/text-editor.ts'

export const openYamlEditor = (
  options: TextEditorOptions & { readonly complete: CompletionSource },
): TextEditor => openTextEditor(options, [yaml(), autocompletion({ override: [options.complete] })])
