import { TriangleAlert } from 'lucide-react'
import type { ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { ApiError } from '../api/client.ts'
import { errorText, problemText } from '../text/server-text.ts'
import { Button } from './button.tsx'
import styles from './fault.module.css'

export interface FaultProps {
  readonly error: unknown
  readonly onRetry?: () => void
}

/** How Vite and the browsers report a file of the console that did not load. */
const missingFile = /Unable to preload CSS|dynamically imported module|Importing a module script failed/

/** What went wrong, with every problem that the server named. */
export function Fault({ error, onRetry }: FaultProps) {
  const { t } = useTranslation()
  if (error === null || error === undefined) return null
  const known = error instanceof ApiError ? error : null
  const team = known?.details['private_team']
  if (typeof team === 'string') return <Note tone="warn">{t('team.onlyMembers', { team })}</Note>
  const explain = ({ message }: Error): string => (missingFile.test(message) ? t('error.outdated') : message)
  return (
    <div className={styles['fault']} role="alert">
      <TriangleAlert size={18} aria-hidden />
      <div>
        <strong>{known?.status === 0 ? t('error.network') : t('error.title')}</strong>
        {known?.status !== 0 && (
          <p>{known !== null ? errorText(known) : error instanceof Error ? explain(error) : t('unknown')}</p>
        )}
        {known !== null && known.problems.length > 0 && (
          <ul>
            {known.problems.map((problem, index) => (
              <li key={index}>
                {problem.path !== '' && <code>{problem.path}</code>} {problemText(problem)}{' '}
                {problem.suggestion}
              </li>
            ))}
          </ul>
        )}
        {known !== null && known.requestId !== null && (
          <small>{t('error.request', { id: known.requestId })}</small>
        )}
      </div>
      {onRetry !== undefined && <Button onPress={onRetry}>{t('action.retry')}</Button>}
    </div>
  )
}

/** Something to know that is no failure. */
export const Note = ({
  children,
  tone = 'idle',
}: {
  readonly children: ReactNode
  readonly tone?: 'idle' | 'warn' | 'good' | 'wait'
}) => (
  <div className={styles['note']} data-tone={tone} role="status">
    {children}
  </div>
)
