import { algorithmCategories } from '@celeriac/dag'
import { useCallback, useMemo, useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { isOnSpark, plainName } from '../api/algorithm-names.ts'
import { useAlgorithmName, type Algorithms } from '../api/algorithms.ts'
import { categoryIcons } from '../graph/operator-node.tsx'
import { findEntries, idOfEntry, type PaletteEntry } from './palette-entries.ts'
import styles from './palette.module.css'

/** Type of what is dragged from the palette; its data is the id of the entry. */
export const dragType = 'application/x-celeriac-operator'

export interface PaletteProps {
  readonly algorithms: Algorithms
  /** Says why nothing can be added; null: it can. */
  readonly whyNot: string | null
  readonly onAdd: (entry: PaletteEntry) => void
}

/** What needs a cluster stands apart, at the end: many installations have none. */
const groupOf = (entry: PaletteEntry) =>
  entry.kind !== 'algorithm' ? entry.kind : isOnSpark(entry.manifest) ? 'spark' : entry.manifest.category

/** All operators by category. Arrows move through them, Enter adds one below the selected operator. */
export function Palette({ algorithms, whyNot, onAdd }: PaletteProps) {
  const { t } = useTranslation('editor')
  const [search, setSearch] = useState('')
  const frame = useRef<HTMLDivElement>(null)
  const entries = useMemo(() => findEntries(algorithms, { search }), [algorithms, search])
  const groups = [...algorithmCategories, 'flow' as const, 'task' as const, 'spark' as const]
    .map((category) => ({
      category,
      items: entries.filter((entry) => groupOf(entry) === category),
    }))
    .filter(({ items }) => items.length > 0)
  const go = (step: number): void => {
    const buttons = [...(frame.current?.querySelectorAll<HTMLElement>('button') ?? [])]
    const at = buttons.indexOf(document.activeElement as HTMLElement)
    const next = buttons[at + step]
    if (next !== undefined) next.focus()
    else if (step < 0) frame.current?.querySelector('input')?.focus()
  }
  return (
    <div
      ref={frame}
      className={styles['palette']}
      role="region"
      aria-label={t('palette.title')}
      onKeyDown={(event) => {
        if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return
        event.preventDefault()
        go(event.key === 'ArrowDown' ? 1 : -1)
      }}
    >
      <input
        type="search"
        className={styles['search']}
        aria-label={t('palette.search')}
        placeholder={t('palette.searchShort')}
        value={search}
        onChange={({ target }) => setSearch(target.value)}
        onKeyDown={({ key }) => {
          const [first] = entries
          if (key === 'Enter' && search !== '' && first !== undefined && whyNot === null) onAdd(first)
        }}
      />
      {whyNot !== null && <p className="hint">{whyNot}</p>}
      {entries.length === 0 && <p className="hint">{t('palette.nothing')}</p>}
      {groups.map(({ category, items }) => (
        <section key={category} aria-label={t(`category.${category}`)}>
          <h2>{t(`category.${category}`)}</h2>
          {items.map((entry) => (
            <Entry
              key={idOfEntry(entry)}
              entry={entry}
              isOff={whyNot !== null}
              onAdd={() => whyNot === null && onAdd(entry)}
            />
          ))}
        </section>
      ))}
    </div>
  )
}

function Entry({
  entry,
  isOff,
  onAdd,
}: {
  readonly entry: PaletteEntry
  readonly isOff: boolean
  readonly onAdd: () => void
}) {
  const { name, about, category } = useEntryText()(entry)
  const Icon = categoryIcons[category]
  return (
    <button
      type="button"
      className={styles['entry']}
      data-category={category}
      draggable={!isOff}
      aria-disabled={isOff || undefined}
      title={about}
      onDragStart={({ dataTransfer }) => {
        dataTransfer.setData(dragType, idOfEntry(entry))
        dataTransfer.effectAllowed = 'copy'
      }}
      onDoubleClick={onAdd}
      onKeyDown={({ key }) => key === 'Enter' && onAdd()}
    >
      <Icon size={16} aria-hidden />
      {name}
    </button>
  )
}

export function useEntryText() {
  const { t, i18n } = useTranslation('editor')
  const nameOf = useAlgorithmName()
  return useCallback(
    (entry: PaletteEntry) => {
      if (entry.kind === 'task')
        return { name: t('palette.task'), about: t('palette.taskMore'), category: 'task' } as const
      const { manifest } = entry
      const about = i18n.language === 'zh' ? manifest.cn_description : manifest.description
      if (entry.kind === 'flow') return { name: nameOf(manifest), about, category: 'flow' } as const
      return {
        name: nameOf(manifest),
        about: `${plainName(manifest)}: ${about}`,
        category: manifest.category,
      }
    },
    [t, i18n.language, nameOf],
  )
}
