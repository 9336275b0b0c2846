import type { LucideIcon } from 'lucide-react'
import { useEffect, useMemo, useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import type { Point } from '../../document/document.ts'
import styles from './search-popup.module.css'

export interface Found {
  readonly id: string
  readonly label: string
  readonly detail?: string
  /** A second line. */
  readonly description?: string
  /** On hover. */
  readonly about?: string
  readonly icon?: LucideIcon
  readonly tone?: string
  /** Cannot be chosen now, and why. */
  readonly whyNot?: string | null
  readonly act: () => void
}

export interface SearchPopupProps {
  readonly label: string
  readonly placeholder: string
  /** Where it opens on the screen; null: in the middle above. */
  readonly screen: Point | null
  /** Best ones first. */
  readonly find: (search: string) => readonly Found[]
  /** A sentence to show above the results. */
  readonly advise?: (search: string) => string | undefined
  readonly onClose: () => void
}

const size = { width: 380, height: 420 } as const
const wide = 560

/** One search for everything on the canvas: type, arrows, Enter. */
export function SearchPopup({ label, placeholder, screen, find, advise, onClose }: SearchPopupProps) {
  const { t } = useTranslation('editor')
  const [search, setSearch] = useState('')
  const [at, setAt] = useState(0)
  const found = useMemo(() => find(search), [find, search])
  const frame = useRef<HTMLDivElement>(null)
  const before = useRef(document.activeElement)
  useEffect(() => {
    const press = ({ target }: PointerEvent): void => {
      if (frame.current?.contains(target as Node) !== true) onClose()
    }
    document.addEventListener('pointerdown', press, true)
    return () => document.removeEventListener('pointerdown', press, true)
  }, [onClose])
  useEffect(() => {
    frame.current?.querySelector('[aria-selected=true]')?.scrollIntoView({ block: 'nearest' })
  }, [at, search])
  const chosen = found[Math.min(at, found.length - 1)]
  const note = advise?.(search) ?? (found.length === 0 ? t('search.nothing') : undefined)
  const width = Math.min(screen === null ? wide : size.width, window.innerWidth - 16)
  const place = {
    width,
    left: screen === null ? (window.innerWidth - width) / 2 : within(screen.x, width, window.innerWidth),
    top: screen === null ? 90 : within(screen.y, size.height, window.innerHeight),
    maxHeight: size.height,
  }
  const close = (): void => {
    onClose()
    // Back to where one was, so that what is chosen acts from there.
    if (before.current instanceof HTMLElement) before.current.focus({ preventScroll: true })
  }
  const choose = (item: Found): void => {
    if (item.whyNot !== null && item.whyNot !== undefined) return
    close()
    item.act()
  }
  const press = (key: string): boolean => {
    if (key === 'ArrowDown') setAt(Math.min(at + 1, found.length - 1))
    else if (key === 'ArrowUp') setAt(Math.max(at - 1, 0))
    else if (key === 'Escape') close()
    else if (key === 'Enter') {
      if (chosen !== undefined) choose(chosen)
    } else return false
    return true
  }
  return (
    <div ref={frame} className={styles['popup']} style={place} role="dialog" aria-label={label}>
      <input
        type="search"
        className={styles['search']}
        autoFocus
        role="combobox"
        aria-expanded
        aria-controls="search-found"
        aria-activedescendant={chosen === undefined ? undefined : `found-${found.indexOf(chosen)}`}
        aria-label={placeholder}
        placeholder={placeholder}
        autoComplete="off"
        value={search}
        onChange={({ target }) => {
          setSearch(target.value)
          setAt(0)
        }}
        onKeyDown={(event) => {
          event.stopPropagation()
          if (!event.nativeEvent.isComposing && press(event.key)) event.preventDefault()
        }}
      />
      {note !== undefined && (
        <p className={styles['note']} role="status">
          {note}
        </p>
      )}
      <div id="search-found" role="listbox" aria-label={label} className={styles['found']}>
        {found.map((item, index) => (
          <div
            key={item.id}
            id={`found-${index}`}
            role="option"
            aria-selected={item === chosen}
            aria-disabled={(item.whyNot ?? null) !== null || undefined}
            className={styles['option']}
            data-category={item.tone}
            title={item.whyNot ?? item.about}
            onClick={() => choose(item)}
          >
            {item.icon !== undefined && <item.icon size={16} aria-hidden />}
            <span className="ellipsis">{item.label}</span>
            <small className="ellipsis">{item.whyNot ?? item.detail}</small>
            {item.description !== undefined && <p className="ellipsis">{item.description}</p>}
          </div>
        ))}
      </div>
    </div>
  )
}

const within = (wish: number, length: number, room: number): number =>
  Math.max(8, Math.min(wish, room - length - 8))
