/** The editor of a step's files. Loaded when it is opened first. */
import { autocompletion } from '@codemirror/autocomplete'
import { python } from '@codemirror/lang-python'
import { indentUnit } from '@codemirror/language'
import { openTextEditor, type TextEditor, type TextEditorOptions } from '../ui/text-editor.ts'

export const openFileEditor = (options: TextEditorOptions, isPython: boolean): TextEditor =>
  openTextEditor(options, isPython ? [python(), indentUnit.of('    '), autocompletion()] : [])
