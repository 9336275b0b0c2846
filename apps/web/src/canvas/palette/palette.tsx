import { algorithmCategories } from '@celeriac/dag'
import { useCallback, useMemo, useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { isOnSpark } from '../../api/algorithm-names.ts'
import { useAlgorithmName, useHasCluster, useHasConnections, type Algorithms } from '../../api/algorithms.ts'
import { OperatorIcon } from '../../ui/operator-icon.tsx'
import { findEntries, idOfEntry, manifestOfEntry, type PaletteEntry } from './palette-entries.ts'
import { findAdvice } from './palette-words.ts'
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

/** All operators by category. Arrows move through them. A click or Enter adds one below the selected operator. */
export function Palette({ algorithms, whyNot, onAdd }: PaletteProps) {
  const { t } = useTranslation('editor')
  const [search, setSearch] = useState('')
  const frame = useRef<HTMLDivElement>(null)
  const hasCluster = useHasCluster()
  const hasConnections = useHasConnections()
  const entries = useMemo(
    () => findEntries(algorithms, { search, wanted: { likely: ['read_file'] }, hasCluster, hasConnections }),
    [algorithms, search, hasCluster, hasConnections],
  )
  const groups = [...algorithmCategories, 'flow' as const, 'task' as const, 'spark' as const]
    .map((category) => ({
      category,
      items: entries.filter((entry) => groupOf(entry) === category),
    }))
    .filter(({ items }) => items.length > 0)
  const advice = useAdvice()(search)
  const renderEntry = (entry: PaletteEntry) => (
    <Entry
      key={idOfEntry(entry)}
      entry={entry}
      isOff={whyNot !== null}
      onAdd={() => whyNot === null && onAdd(entry)}
    />
  )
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
        onKeyDown={({ key, nativeEvent }) => {
          if (nativeEvent.isComposing) return
          const [first] = entries
          if (key === 'Enter' && search !== '' && first !== undefined && whyNot === null) onAdd(first)
        }}
      />
      {whyNot !== null && <p className="hint">{whyNot}</p>}
      {(advice !== undefined || entries.length === 0) && (
        <p className="hint" role="status">
          {advice ?? t('palette.nothing')}
        </p>
      )}
      {search.trim() === '' ? (
        groups.map(({ category, items }) => (
          <section key={category} aria-label={t(`category.${category}`)}>
            <h2>{t(`category.${category}`)}</h2>
            {items.map(renderEntry)}
          </section>
        ))
      ) : (
        <div>{entries.map(renderEntry)}</div>
      )}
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
      // The second click of a double-click must not add another.
      onClick={({ detail }) => detail < 2 && onAdd()}
    >
      <OperatorIcon manifest={manifestOfEntry(entry)} category={category} />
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
      return {
        name: nameOf(manifest),
        about,
        category: entry.kind === 'flow' ? 'flow' : manifest.category,
      } as const
    },
    [t, i18n.language, nameOf],
  )
}

/** Says how to do what was searched for, if that needs no operator. */
export function useAdvice(): (search: string) => string | undefined {
  const { t } = useTranslation('forms')
  const hasCluster = useHasCluster()
  return (search) => {
    if (!hasCluster && /spark/i.test(search)) return t('advice.spark')
    const topic = findAdvice(search)
    return topic && t(`advice.${topic}`)
  }
}
