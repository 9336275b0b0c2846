import type { ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { Button } from './button.tsx'
import { Fault } from './fault.tsx'
import { Row } from './page.tsx'

export interface LoadedProps<T> {
  /** The answer of a query, or what a page makes of it. */
  readonly from: {
    readonly data: T | undefined
    readonly error: Error | null
    readonly refetch: () => unknown
  }
  readonly children: (data: T) => ReactNode
}

/** Loading, failure or the thing itself. What was read once stays on the page while the server is away. */
export function Loaded<T>({ from: { data, error, refetch }, children }: LoadedProps<T>) {
  const { t } = useTranslation()
  return (
    <>
      {error !== null && <Fault error={error} onRetry={() => void refetch()} />}
      {data !== undefined && children(data)}
      {data === undefined && error === null && <p role="status">{t('loading')}</p>}
    </>
  )
}

export interface MoreProps {
  readonly of: { readonly hasNextPage: boolean; readonly fetchNextPage: () => unknown }
  /** Only as wide as its text. */
  readonly isCompact?: boolean
}

/** Loads the next page of a list, if there is one. */
export function More({ of: { hasNextPage, fetchNextPage }, isCompact = false }: MoreProps) {
  const { t } = useTranslation()
  if (!hasNextPage) return null
  const button = <Button onPress={() => void fetchNextPage()}>{t('action.more')}</Button>
  return isCompact ? <Row>{button}</Row> : button
}
