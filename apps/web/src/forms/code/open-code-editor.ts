/** The editor of SQL and Python. It is large, so it is loaded when a form first shows code. */
import {
  acceptCompletion,
  autocompletion,
  type Completion,
  type CompletionSource,
  pickedCompletion,
} from '@codemirror/autocomplete'
import { indentUnit } from '@codemirror/language'
import { EditorState, type Extension } from '@codemirror/state'
import { EditorView, keymap } from '@codemirror/view'
import { openTextEditor, type TextEditor, type TextEditorOptions } from '../../ui/text-editor.ts'
import {
  suggestPython,
  suggestSql,
  type CodeLanguage,
  type CodeScope,
  type Suggestions,
} from './completions.ts'

const boosts = { table: 3, column: 2, value: 2, keyword: 1, function: 0 }

function toSource(suggest: (text: string, at: number) => Suggestions | null): CompletionSource {
  return ({ state, pos, explicit }) => {
    const found = suggest(state.doc.toString(), pos)
    if (found === null || (found.word === '' && !found.isExpected && !explicit)) return null
    const options = found.options.map(({ label, insert = label, detail, kind }): Completion => ({
      label,
      ...(detail && { detail }),
      boost: boosts[kind],
      apply(view, completion, wordStart, cursor) {
        const from = wordStart - (found.typed.length - found.word.length)
        const to = cursor + (found.closing?.exec(view.state.sliceDoc(cursor, cursor + 3))?.[0].length ?? 0)
        // A reference that ends with a dot is left for the user to finish.
        const anchor = from + insert.length - (insert.endsWith('. }}') ? ' }}'.length : 0)
        view.dispatch({
          changes: { from, to, insert },
          selection: { anchor },
          annotations: pickedCompletion.of(completion),
          userEvent: 'input.complete',
        })
      },
    }))
    // Enter after a word that is complete must start a new line.
    const isComplete =
      found.typed === found.word &&
      found.options.some(({ label, insert = label }) => insert.toLowerCase() === found.word.toLowerCase())
    return isComplete && !explicit ? null : { from: pos - found.word.length, options }
  }
}

const tabAccepts = keymap.of([{ key: 'Tab', run: acceptCompletion }])

async function loadLanguage(language: CodeLanguage, scope: () => CodeScope): Promise<Extension> {
  if (language === 'text') return []
  if (language === 'python') {
    const { python } = await import('@codemirror/lang-python')
    const data = [{ autocomplete: toSource((text, at) => suggestPython(text, at, scope())) }]
    return [
      python(),
      indentUnit.of('    '),
      EditorState.languageData.of(() => data),
      autocompletion({ icons: false }),
      tabAccepts,
    ]
  }
  const { StandardSQL } = await import('@codemirror/lang-sql')
  const source = toSource((text, at) => suggestSql(text, at, language, scope()))
  return [
    StandardSQL.language,
    EditorView.lineWrapping,
    autocompletion({ override: [source], icons: false }),
    tabAccepts,
  ]
}

/** Resolves to a function that opens the editor, so that the caller can pass the text as it is by then. */
export async function loadCodeEditor(
  language: CodeLanguage,
  scope: () => CodeScope,
): Promise<(options: TextEditorOptions) => TextEditor> {
  const extension = await loadLanguage(language, scope)
  return (options) => openTextEditor(options, extension)
}
