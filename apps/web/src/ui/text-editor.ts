/** The text editor of documents and code. It is large, so only lazily loaded modules may import its values. */
import { closeBrackets, closeBracketsKeymap, completionKeymap } from '@codemirror/autocomplete'
import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands'
import {
  bracketMatching,
  codeFolding,
  foldGutter,
  foldKeymap,
  HighlightStyle,
  indentOnInput,
  syntaxHighlighting,
} from '@codemirror/language'
import { lintGutter, setDiagnostics, type Diagnostic } from '@codemirror/lint'
import { highlightSelectionMatches, searchKeymap } from '@codemirror/search'
import { Annotation, Compartment, EditorState, type Extension } from '@codemirror/state'
import {
  drawSelection,
  EditorView,
  highlightActiveLine,
  highlightActiveLineGutter,
  keymap,
  lineNumbers,
  placeholder,
} from '@codemirror/view'
import { tags } from '@lezer/highlight'

export interface TextMark {
  readonly from: number
  readonly to: number
  readonly severity: 'error' | 'warning'
  readonly message: string
  readonly fix?: { readonly label: string; readonly act: () => void } | null
}

export interface TextEditorOptions {
  readonly parent: HTMLElement
  readonly label: string
  readonly text: string
  readonly isReadOnly?: boolean
  /** Leaves out the gutters and the highlight of the active line, for a narrow form. */
  readonly isCompact?: boolean | undefined
  /** False: Tab moves the focus on instead of indenting. */
  readonly keepsTab?: boolean
  readonly placeholder?: string | undefined
  readonly onType: (text: string) => void
  /** The cursor was moved by the person who types. */
  readonly onPlace?: (offset: number) => void
  /** A history that the text shares with others. Without it the editor keeps its own. */
  readonly undoable?: { readonly undo: () => void; readonly redo: () => void } | undefined
}

export interface TextEditor {
  setText(text: string): void
  setMarks(marks: readonly TextMark[]): void
  setReadOnly(isReadOnly: boolean): void
  /** Tells assistive technology whether the text has an error, and which element describes it. */
  describe(isInvalid: boolean, describedBy: string | undefined): void
  /** Types a text at the cursor, and takes the focus. */
  insert(text: string): void
  /** Puts the cursor there, and the place into view. */
  show(from: number, isFocused?: boolean): void
  end(): void
}

const colours = HighlightStyle.define([
  { tag: [tags.propertyName, tags.definition(tags.propertyName)], color: 'var(--busy)' },
  { tag: [tags.string, tags.content], color: 'var(--text)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--good)' },
  { tag: tags.comment, color: 'var(--muted)', fontStyle: 'italic' },
  { tag: [tags.punctuation, tags.separator, tags.squareBracket, tags.brace], color: 'var(--muted)' },
  {
    tag: [tags.keyword, tags.function(tags.definition(tags.variableName))],
    color: 'var(--busy)',
    fontWeight: '600',
  },
  { tag: [tags.labelName, tags.typeName], color: 'var(--warn)' },
])

const look = EditorView.theme({
  '&': { height: '100%', backgroundColor: 'var(--surface)', color: 'var(--text)', fontSize: '13px' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '1.5' },
  '.cm-content': { caretColor: 'var(--text)' },
  '.cm-gutters': {
    backgroundColor: 'var(--bg)',
    color: 'var(--muted)',
    borderRight: '1px solid var(--line)',
  },
  '.cm-activeLine, .cm-activeLineGutter': { backgroundColor: 'var(--hover)' },
  '.cm-cursor': { borderLeftColor: 'var(--text)' },
  '&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground': {
    backgroundColor: 'var(--accent-soft)',
  },
  '.cm-selectionMatch': { backgroundColor: 'var(--accent-soft)' },
  '.cm-tooltip, .cm-panels': {
    border: '1px solid var(--line)',
    backgroundColor: 'var(--raised)',
    color: 'var(--text)',
  },
  '.cm-tooltip-autocomplete > ul > li[aria-selected]': {
    backgroundColor: 'var(--accent)',
    color: 'var(--accent-text)',
  },
  '.cm-placeholder': { color: 'var(--muted)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { fontFamily: 'var(--mono)', maxHeight: '16em' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '4px 8px' },
  '.cm-completionDetail': { float: 'right', marginLeft: '1.5em', fontStyle: 'normal', fontSize: '12px' },
  '.cm-foldPlaceholder': { backgroundColor: 'var(--hover)', border: '0', color: 'var(--muted)' },
})

/** Changes that come from the canvas, not from typing. */
const fromOutside = Annotation.define<boolean>()

export function openTextEditor(options: TextEditorOptions, language: Extension): TextEditor {
  const { parent, label, text, onType, onPlace, undoable } = options
  const writing = new Compartment()
  const description = new Compartment()
  const writable = (isOff: boolean) => [EditorState.readOnly.of(isOff), EditorView.editable.of(!isOff)]
  const act = (what: () => void) => () => {
    what()
    return true
  }
  const nonce = document.querySelector<HTMLMetaElement>('meta[property=csp-nonce]')?.nonce ?? ''
  const view = new EditorView({
    parent,
    state: EditorState.create({
      doc: text,
      extensions: [
        EditorView.cspNonce.of(nonce),
        options.isCompact === true
          ? []
          : [
              lineNumbers(),
              foldGutter(),
              codeFolding(),
              lintGutter(),
              highlightActiveLine(),
              highlightActiveLineGutter(),
            ],
        options.placeholder === undefined ? [] : placeholder(options.placeholder),
        drawSelection(),
        highlightSelectionMatches(),
        bracketMatching(),
        closeBrackets(),
        indentOnInput(),
        language,
        syntaxHighlighting(colours),
        look,
        EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
        description.of([]),
        writing.of(writable(options.isReadOnly ?? false)),
        undoable === undefined
          ? [history(), keymap.of(historyKeymap)]
          : keymap.of([
              { key: 'Mod-z', run: act(undoable.undo), preventDefault: true },
              { key: 'Mod-Shift-z', run: act(undoable.redo), preventDefault: true },
              { key: 'Mod-y', run: act(undoable.redo), preventDefault: true },
            ]),
        keymap.of([
          ...closeBracketsKeymap,
          ...completionKeymap,
          ...searchKeymap,
          ...foldKeymap,
          ...defaultKeymap,
          ...(options.keepsTab === false ? [] : [indentWithTab]),
        ]),
        EditorView.updateListener.of(({ docChanged, selectionSet, transactions, state, view: { dom } }) => {
          // The list of suggestions scrolls, so it must be focusable.
          dom.querySelector('.cm-tooltip-autocomplete > ul')?.setAttribute('tabindex', '0')
          if (transactions.some((transaction) => transaction.annotation(fromOutside) === true)) return
          if (docChanged) onType(state.doc.toString())
          else if (selectionSet) onPlace?.(state.selection.main.head)
        }),
      ],
    }),
  })
  // A dialog around the editor must not also act on Tab or Escape.
  view.dom.addEventListener('keydown', (event) => {
    if (event.defaultPrevented) event.stopPropagation()
  })
  return {
    setText(next) {
      const now = view.state.doc.toString()
      if (now === next) return
      // The smallest part that differs, so that the cursor and what is folded stay where they are.
      let from = 0
      while (from < now.length && from < next.length && now[from] === next[from]) from += 1
      let [end, nextEnd] = [now.length, next.length]
      while (end > from && nextEnd > from && now[end - 1] === next[nextEnd - 1])
        [end, nextEnd] = [end - 1, nextEnd - 1]
      view.dispatch({
        changes: { from, to: end, insert: next.slice(from, nextEnd) },
        annotations: fromOutside.of(true),
      })
    },
    setMarks(marks) {
      const { length } = view.state.doc
      const diagnostics = marks.map(({ from, to, severity, message, fix }): Diagnostic => ({
        from: Math.min(from, length),
        to: Math.min(Math.max(from, to), length),
        severity,
        message,
        ...(fix === null || fix === undefined ? {} : { actions: [{ name: fix.label, apply: fix.act }] }),
      }))
      view.dispatch(setDiagnostics(view.state, diagnostics))
    },
    setReadOnly: (isOff) => view.dispatch({ effects: writing.reconfigure(writable(isOff)) }),
    describe(isInvalid, describedBy) {
      const attributes = {
        'aria-invalid': String(isInvalid),
        ...(describedBy && { 'aria-describedby': describedBy }),
      }
      view.dispatch({ effects: description.reconfigure(EditorView.contentAttributes.of(attributes)) })
    },
    insert(inserted) {
      if (!view.state.readOnly) view.dispatch(view.state.replaceSelection(inserted))
      view.focus()
    },
    show(from, isFocused = false) {
      const { length } = view.state.doc
      const anchor = Math.min(from, length)
      view.dispatch({
        selection: { anchor },
        effects: EditorView.scrollIntoView(anchor, { y: 'start', yMargin: 60 }),
        annotations: fromOutside.of(true),
      })
      if (isFocused) view.focus()
    },
    end: () => view.destroy(),
  }
}
