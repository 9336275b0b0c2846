import { useVirtualizer } from '@tanstack/react-virtual'
import { useMemo, useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithmName, useAlgorithms } from '../../api/algorithms.ts'
import { manifestOf, type Operator } from '../../document/document.ts'
import { categoryOf } from '../../graph/graph-data.ts'
import { OperatorIcon } from '../../ui/operator-icon.tsx'
import { useEditor, useEditorState } from '../editor-state.ts'
import { InputChoice } from './operator-inputs.tsx'
import styles from './operator-list.module.css'
import { useProblemCounts } from '../problems/problem-counts.ts'
import { useTitles } from '../titles.ts'

/**
 * The same document as rows: everything can be done here that the canvas does, by keys and with a screen reader, and
 * with thousands of operators.
 */
export function OperatorList() {
  const { t } = useTranslation('editor')
  const document = useEditorState((state) => state.document)
  const titles = useTitles()
  const frame = useRef<HTMLDivElement>(null)
  const [search, setSearch] = useState('')
  const rows = useMemo(() => {
    const words = search.toLowerCase().split(/\s+/)
    return [...document.operators.values()].filter(({ id, algoName, taskName }) => {
      const text = `${titles.operator(id)} ${id} ${algoName} ${taskName}`.toLowerCase()
      return words.every((word) => text.includes(word))
    })
  }, [document, search, titles])
  // oxlint-disable-next-line react/incompatible-library
  const virtual = useVirtualizer({
    count: rows.length,
    getScrollElement: () => frame.current,
    estimateSize: () => 44,
    getItemKey: (index) => rows[index]?.id ?? index,
    overscan: 12,
  })
  return (
    <div className={styles['page']}>
      <input
        type="search"
        className={styles['search']}
        aria-label={t('list.search')}
        placeholder={t('list.search')}
        value={search}
        onChange={({ target }) => setSearch(target.value)}
      />
      <div ref={frame} className={styles['frame']}>
        <div role="table" aria-label={t('list.title')} aria-rowcount={rows.length + 1}>
          <div role="row" className={styles['head']} aria-rowindex={1}>
            {(['operator', 'inputs', 'problems'] as const).map((column) => (
              <span key={column} role="columnheader">
                {t(`list.${column}`)}
              </span>
            ))}
          </div>
          <div role="rowgroup" className={styles['rows']} style={{ height: virtual.getTotalSize() }}>
            {virtual.getVirtualItems().map(({ index, key, start }) => {
              const operator = rows[index]
              if (operator === undefined) return null
              return (
                <div
                  key={key}
                  ref={virtual.measureElement}
                  data-index={index}
                  role="row"
                  aria-rowindex={index + 2}
                  className={styles['row']}
                  style={{ transform: `translateY(${start}px)` }}
                >
                  <Cells operator={operator} />
                </div>
              )
            })}
          </div>
        </div>
      </div>
    </div>
  )
}

function Cells({ operator }: { readonly operator: Operator }) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const titles = useTitles()
  const nameOf = useAlgorithmName()
  const { id, algoName, taskName } = operator
  const manifest = manifestOf(useAlgorithms(), operator)
  const isSelected = useEditorState(({ selected }) => selected.has(id))
  const count = useProblemCounts().get(id)
  const title = titles.operator(id)
  const what = taskName ?? (manifest === undefined ? algoName : nameOf(manifest))
  return (
    <>
      <span role="cell">
        <button
          type="button"
          className={styles['operator']}
          aria-pressed={isSelected}
          onClick={({ ctrlKey, metaKey }) => {
            const { selected } = editor.store.getState()
            if (!ctrlKey && !metaKey) editor.select([id])
            else editor.select(isSelected ? [...selected].filter((other) => other !== id) : [...selected, id])
          }}
          onDoubleClick={() => editor.host.openForm()}
        >
          <OperatorIcon manifest={manifest} category={categoryOf(operator, manifest)} />
          <strong className="ellipsis">{title}</strong>
          <small className="ellipsis">{what === title ? id : `${what} · ${id}`}</small>
        </button>
      </span>
      <span role="cell" className={styles['inputs']}>
        {manifest?.inputs.map(({ index, required }) => (
          <InputChoice key={index} port={{ operator: id, side: 'in', index }} isRequired={required} />
        ))}
      </span>
      <span role="cell" className={styles['count']} data-tone={count?.errors === 0 ? 'warn' : 'bad'}>
        {count !== undefined && t('list.found', { count: count.errors + count.warnings })}
      </span>
    </>
  )
}
