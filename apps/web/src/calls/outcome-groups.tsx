import type { TaskCallOutcomeView, TaskChangeView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { Tag } from '../ui/tag.tsx'
import { Note } from '../ui/fault.tsx'
import { useFormats } from '../ui/format.tsx'
import { useReasonText } from './call-state.tsx'
import styles from './calls.module.css'

const namedCalls = 20
const tones = { retried: 'good', revoked: 'good', unchanged: 'idle', refused: 'bad' } as const

/** The server's warnings are sentences for the command line, joined by semicolons. */
export function RetryWarnings({ items }: { readonly items: readonly TaskCallOutcomeView[] }) {
  const { t } = useTranslation('tasks')
  const texts = items
    .flatMap(({ outcome, message }) => (outcome === 'retried' ? (message?.split('; ') ?? []) : []))
    .map((text) =>
      text.startsWith('any chain,')
        ? t('retry.alone')
        : text.includes('stays parked')
          ? t('retry.parked')
          : text,
    )
  return [...new Set(texts)].map((text) => (
    <p key={text} className="hint">
      {text}
    </p>
  ))
}

export function RevokeWarning({ items }: { readonly items: readonly TaskCallOutcomeView[] }) {
  const { t } = useTranslation('tasks')
  const { number } = useFormats()
  const count = items.filter(
    ({ outcome, message }) => outcome === 'revoked' && message?.startsWith('it is an operator') === true,
  ).length
  return count > 0 && <Note tone="warn">{t('revoke.operators', { count, number: number(count) })}</Note>
}

type Groups = TaskChangeView['groups']

export function groupOutcomes(items: readonly TaskCallOutcomeView[]): Groups {
  return [...new Set(items.map(({ reason }) => reason ?? ''))].toSorted().map((reason) => {
    const calls = items.filter((item) => (item.reason ?? '') === reason)
    return { count: calls.length, calls }
  })
}

export const countHandled = (groups: Groups): number => groups.reduce((sum, { count }) => sum + count, 0)

export interface OutcomeGroupsProps {
  readonly groups: Groups
  readonly isPreview: boolean
}

/** One line for each outcome and reason, which opens to show its first calls. */
export function OutcomeGroups({ groups, isPreview }: OutcomeGroupsProps) {
  const { t } = useTranslation('tasks')
  const { number } = useFormats()
  const reasonText = useReasonText('refusal')
  return groups.map(
    ({ count, calls, calls: [first] }) =>
      first && (
        <details key={first.reason ?? ''} className={styles['outcome']}>
          <summary>
            <Tag tone={tones[first.outcome]}>
              {t(`${isPreview ? 'preview' : 'outcome'}.${first.outcome}`, { number: number(count) })}
            </Tag>{' '}
            {first.reason !== null && reasonText(first.reason, first.message)}
          </summary>
          <ul>
            {calls.slice(0, namedCalls).map(({ id, name, retried_as: newId }) => (
              <li key={id}>
                {name}{' '}
                <Link to="/tasks/$task" params={{ task: newId ?? id }}>
                  {newId ?? id}
                </Link>
              </li>
            ))}
            {count > namedCalls && <li>{t('outcome.more', { number: number(count - namedCalls) })}</li>}
          </ul>
        </details>
      ),
  )
}
