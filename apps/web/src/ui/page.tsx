import { useEffect, type ReactNode } from 'react'
import { OwnerContext } from '../api/session.ts'
import styles from './page.module.css'
import type { Tone } from './state.tsx'

export interface PageProps {
  readonly title: string
  /** Beside the title: state, version. */
  readonly beside?: ReactNode
  readonly actions?: ReactNode
  /** The owner of the page's subject. */
  readonly team?: string | undefined
  /** Fills the window, without a margin: canvases. */
  readonly isFull?: boolean
  readonly children: ReactNode
}

export function Page({ title, beside, actions, team, isFull = false, children }: PageProps) {
  useEffect(() => {
    document.title = `${title} · Celeriac`
  }, [title])
  return (
    <OwnerContext value={team}>
      <div className={styles['page']} data-full={isFull || undefined}>
        <header className={styles['header']}>
          <h1>{title}</h1>
          {beside}
          {actions !== undefined && <div className={styles['actions']}>{actions}</div>}
        </header>
        <div className={styles['content']}>{children}</div>
      </div>
    </OwnerContext>
  )
}

export function Card({
  title,
  actions,
  children,
}: Pick<PageProps, 'actions' | 'children'> & { readonly title?: string }) {
  return (
    <section className={styles['card']}>
      {title !== undefined && (
        <header className={styles['cardHeader']}>
          <h2>{title}</h2>
          {actions}
        </header>
      )}
      {children}
    </section>
  )
}

/** Names and values, one below the other. */
export function Facts({ facts }: { readonly facts: readonly (readonly [name: string, value: ReactNode])[] }) {
  return (
    <dl className={styles['facts']}>
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

/** Side by side where there is room. */
export const Row = ({ children }: { readonly children: ReactNode }) => (
  <div className={styles['row']}>{children}</div>
)
export const Grid = ({ children }: { readonly children: ReactNode }) => (
  <div className={styles['grid']}>{children}</div>
)
export const Stack = ({ children }: { readonly children: ReactNode }) => (
  <div className={styles['stack']}>{children}</div>
)

/** The filters above a list. */
export const FilterBar = ({ label, children }: { readonly label: string; readonly children: ReactNode }) => (
  <div className={styles['filters']} role="search" aria-label={label}>
    {children}
  </div>
)

export interface Stat {
  readonly name: string
  readonly value: ReactNode
  readonly tone?: Tone | undefined
}

/** The main figures of a page, in large type. */
export const StatTiles = ({ stats }: { readonly stats: readonly Stat[] }) => (
  <dl className={styles['stats']}>
    {stats.map(({ name, value, tone = 'idle' }) => (
      <div key={name} data-tone={tone}>
        <dt>{name}</dt>
        <dd>{value}</dd>
      </div>
    ))}
  </dl>
)
