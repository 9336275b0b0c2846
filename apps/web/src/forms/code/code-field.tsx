import type { JsonObject } from '@celeriac/core'
import { Maximize2 } from 'lucide-react'
import { useContext, useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { EditorContext } from '../../canvas/editor-state.ts'
import { textIn } from '../../document/json.ts'
import { useTypeName } from '../../table/type-names.ts'
import { Button, IconButton } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import type { TextEditor } from '../../ui/text-editor.ts'
import { FaultLines } from '../field-frame.tsx'
import { FormScopeContext, type FormInput } from '../form-scope.ts'
import forms from '../forms.module.css'
import { GuessNote } from '../guess-note.tsx'
import type { ValueInputProps } from '../value-props.ts'
import { CodeBox, type CodeBoxProps } from './code-box.tsx'
import styles from './code.module.css'
import type { CodeLanguage } from './completions.ts'
import { FunctionList } from './function-list.tsx'
import { quoteName } from './sql-words.ts'

function languageOf(schema: JsonObject): CodeLanguage {
  const type = schema['contentMediaType']
  if (type !== 'application/sql') return type === 'text/x-python' ? 'python' : 'text'
  if (schema['x-dialect'] !== 'duckdb') return 'bound'
  return schema['x-name'] === 'query' ? 'query' : 'expression'
}

/** SQL, an expression or other code, edited in place or in a large dialog. Both write to the document as you type. */
export function CodeField({ schema, label, names, value, faults, onChange }: ValueInputProps) {
  const { t } = useTranslation('forms')
  const { isOff } = useContext(FormScopeContext)
  const editor = useContext(EditorContext)
  const [isOpen, setOpen] = useState(false)
  const [typed, setTyped] = useState('')
  const language = languageOf(schema)
  const code = textIn(value) ?? ''
  // Blank lines at the end would turn the document's `|` block into one long quoted line.
  const tidy = (text: string): string => text.trimEnd() && text.trimEnd() + (code.endsWith('\n') ? '\n' : '')
  const type = (text: string): void => {
    setTyped(text)
    // Required code keeps its key while it is empty, and with it the comment beside the key.
    if (tidy(text) !== code) onChange(tidy(text) || (schema['x-required'] === true ? '' : undefined))
  }
  const box = {
    language,
    label,
    faults: faults?.filter(({ isUnfilled }) => isUnfilled !== true),
    text: tidy(typed) === code ? typed : code,
    placeholder: language === 'query' ? 'SELECT * FROM t1' : (textIn(schema['default']) ?? undefined),
    undoable: editor ?? undefined,
    onChange: isOff ? undefined : type,
  }
  return (
    <>
      <div className={styles['field']} data-language={language}>
        <CodeBox {...box} isCompact describedBy={names['aria-describedby']} className={styles['box']} />
        {language === 'expression' && (
          <IconButton
            icon={Maximize2}
            label={t('code.expand', { name: label })}
            onPress={() => setOpen(true)}
          />
        )}
      </div>
      {language !== 'expression' && (
        <Button icon={Maximize2} onPress={() => setOpen(true)}>
          {t('code.expand', { name: label })}
        </Button>
      )}
      {isOpen && <CodeDialog {...box} onClose={() => setOpen(false)} />}
    </>
  )
}

export function CodeDialog({
  onClose,
  ...box
}: Omit<CodeBoxProps, 'className'> & { readonly onClose: () => void }) {
  const { t } = useTranslation('forms')
  const { inputs, columns } = useContext(FormScopeContext)
  const editor = useRef<TextEditor | null>(null)
  const readsTables = box.language === 'query' || box.language === 'python'
  const tables = readsTables
    ? inputs.filter(({ source }) => source !== null)
    : columns === null
      ? []
      : [{ name: t('code.columns'), source: null, columns }]
  const insert = (name: string): void =>
    editor.current?.insert(box.language === 'python' ? JSON.stringify(name) : quoteName(name))
  return (
    <Dialog
      title={box.label}
      size="large"
      onClose={onClose}
      actions={
        <>
          <p className={styles['keys']}>{t(box.language === 'python' ? 'code.pythonKeys' : 'code.keys')}</p>
          <Button look="main" onPress={onClose}>
            {t('code.done')}
          </Button>
        </>
      }
    >
      <div className={styles['large']}>
        <div className={styles['main']}>
          <CodeBox {...box} ref={editor} isFocused className={styles['box']} />
          <div role="status">
            <FaultLines faults={box.faults ?? []} />
          </div>
        </div>
        {tables.length > 0 && <TableList tables={tables} onInsert={insert} />}
        {box.language === 'expression' && <FunctionList onInsert={(text) => editor.current?.insert(text)} />}
      </div>
    </Dialog>
  )
}

/** More columns than these are found by searching. */
const shownColumns = 200

interface TableListProps {
  readonly tables: readonly FormInput[]
  readonly onInsert: (column: string) => void
}

function TableList({ tables, onInsert }: TableListProps) {
  const { t } = useTranslation('forms')
  const typeName = useTypeName()
  const [search, setSearch] = useState('')
  return (
    <div className={styles['tables']}>
      <input
        type="search"
        className={forms['input']}
        aria-label={t('code.search')}
        placeholder={t('code.search')}
        value={search}
        onChange={({ target }) => setSearch(target.value)}
      />
      <GuessNote />
      {tables.map(({ name, source, columns }) => {
        const found = (columns ?? []).filter((column) =>
          column.name.toLowerCase().includes(search.trim().toLowerCase()),
        )
        return (
          <div key={name} role="group" aria-label={name}>
            <h3>
              {name} <small>{source}</small>
            </h3>
            {columns === null && <p className={forms['note']}>{t('code.unknownColumns')}</p>}
            {found.slice(0, shownColumns).map((column) => (
              <button
                key={column.name}
                type="button"
                title={column.name}
                onClick={() => onInsert(column.name)}
              >
                <span className="ellipsis">{column.name}</span> <small>{typeName(column.type ?? '')}</small>
              </button>
            ))}
            {found.length > shownColumns && (
              <p className={forms['note']}>
                {t('code.moreColumns', { number: found.length - shownColumns })}
              </p>
            )}
          </div>
        )
      })}
    </div>
  )
}
