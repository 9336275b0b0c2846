import { useContext, useEffect, useEffectEvent, useImperativeHandle, useRef, useState, type Ref } from 'react'
import { offsetOf } from '../../canvas/problems/problem-places.ts'
import { objectIn } from '../../document/json.ts'
import { Fault } from '../../ui/fault.tsx'
import type { TextEditor, TextEditorOptions, TextMark } from '../../ui/text-editor.ts'
import type { FieldFault } from '../field-frame.tsx'
import { useTypeName } from '../../table/type-names.ts'
import { FormScopeContext } from '../form-scope.ts'
import { ReferenceChoicesContext } from '../reference-choices.ts'
import type { CodeLanguage, CodeScope } from './completions.ts'

export interface CodeBoxProps extends Pick<
  TextEditorOptions,
  'label' | 'undoable' | 'isCompact' | 'placeholder'
> {
  readonly language: CodeLanguage
  readonly text: string
  /** Without it the text is read-only. */
  readonly onChange?: ((text: string) => void) | undefined
  /** Faults with a position are marked in the text. */
  readonly faults?: readonly FieldFault[] | undefined
  /** A line to scroll to. */
  readonly line?: number | undefined
  /** Takes the focus once it is loaded. */
  readonly isFocused?: boolean
  readonly describedBy?: string | undefined
  readonly className: string | undefined
  readonly ref?: Ref<TextEditor | null>
}

/** Marks the word at a position, or without a column the whole line. */
function markOf(text: string, { position, message, isWarning }: FieldFault): readonly TextMark[] {
  if (position === undefined) return []
  const start = offsetOf(text, position.line, position.column ?? 1)
  const pattern =
    position.column === undefined ? /^([ \t]*).*/ : /^(\s*)(?:"[^"\n]*"|'[^'\n]*'|[\p{L}\p{N}_]+|.)/u
  const [whole = '', indent = ''] = pattern.exec(text.slice(start)) ?? []
  const severity = isWarning === true ? 'warning' : 'error'
  return [{ from: start + indent.length, to: start + whole.length, severity, message }]
}

/** A code editor that suggests the tables, columns and values of the form around it. */
export function CodeBox(props: CodeBoxProps) {
  const {
    language,
    label,
    text: given,
    onChange,
    faults = [],
    line,
    undoable,
    isCompact,
    placeholder,
    isFocused,
    ref,
  } = props
  const frame = useRef<HTMLDivElement>(null)
  const [opened, setOpened] = useState<TextEditor | null>(null)
  const [error, setError] = useState<unknown>(null)
  useImperativeHandle<TextEditor | null, TextEditor | null>(ref, () => opened, [opened])
  // The editor knows only \n. A file with Windows line ends gets them back.
  const text = given.replaceAll(/\r\n?/g, '\n')
  const onType = useEffectEvent((typed: string) =>
    onChange?.(given.includes('\r\n') ? typed.replaceAll('\n', '\r\n') : typed),
  )
  const isReadOnly = onChange === undefined
  const latest = useEffectEvent(() => ({ text, isReadOnly, faults }))
  const { inputs, columns, params } = useContext(FormScopeContext)
  const references = useContext(ReferenceChoicesContext)
  const typeName = useTypeName()
  const nameTypes = (known: typeof columns) =>
    known && known.map((column) => ({ ...column, type: column.type && typeName(column.type) }))
  const scope = useEffectEvent((): CodeScope => {
    const described = objectIn(objectIn(params['schema'])['properties'])
    const values =
      language === 'python' ? { ...described, ...objectIn(params['params']) } : objectIn(params['parameters'])
    return {
      inputs: inputs.map((input) => ({ ...input, columns: nameTypes(input.columns) })),
      columns: nameTypes(columns),
      values: Object.keys(values),
      references: references?.() ?? [],
    }
  })

  useEffect(() => {
    const parent = frame.current
    if (parent === null) return
    let made: TextEditor | null = null
    let isOver = false
    import('./open-code-editor.ts')
      .then(({ loadCodeEditor }) => loadCodeEditor(language, () => scope()))
      .then((open) => {
        if (isOver) return
        const keepsTab = language === 'python' || language === 'text'
        made = open({ ...latest(), parent, label, onType, undoable, isCompact, placeholder, keepsTab })
        if (isFocused === true) made.show(Infinity, true)
        setOpened(made)
      }, setError)
    return () => {
      isOver = true
      made?.end()
      setOpened(null)
    }
  }, [language, label, undoable, isCompact, placeholder, isFocused])

  useEffect(() => opened?.setText(text), [opened, text])
  useEffect(() => opened?.setReadOnly(isReadOnly), [opened, isReadOnly])
  const isInvalid = faults.some(({ isWarning }) => isWarning !== true)
  useEffect(() => opened?.describe(isInvalid, props.describedBy), [opened, isInvalid, props.describedBy])
  // The editor moves its marks with the typing, so they are set again only when the problems change.
  const marked = JSON.stringify(faults.map(({ position, message }) => position && [position, message]))
  useEffect(
    () => opened?.setMarks(latest().faults.flatMap((fault) => markOf(latest().text, fault))),
    [opened, marked],
  )
  useEffect(() => {
    if (line !== undefined) opened?.show(offsetOf(latest().text, line, 1))
  }, [opened, line])

  return (
    <>
      <Fault error={error} />
      <div ref={frame} className={props.className} />
    </>
  )
}
