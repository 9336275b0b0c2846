import type { DocumentScheduleView, ScheduleView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { useEditorState } from '../../canvas/editor-state.ts'
import { useTitles } from '../../canvas/titles.ts'
import { Tag } from '../../ui/tag.tsx'
import { problemText } from '../../text/server-text.ts'
import { Note } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { DueTimes } from '../schedules/due-times.tsx'
import { ScheduleWhen } from '../schedules/schedule-events.tsx'
import styles from './editor.module.css'
import type { PublishPlan } from './publish-plan.ts'

interface PublishEffectsProps {
  readonly plan: PublishPlan
  /** As they are before the publication. */
  readonly schedules: readonly ScheduleView[]
}

/** The server's plan for a publication: its version, its problems, and what happens to each schedule. */
export function PublishEffects({ plan: { outcome, problems }, schedules }: PublishEffectsProps) {
  const { t } = useTranslation('editor')
  const found = problems.length > 0 && (
    <Note tone="warn">
      {outcome === null && <strong>{t('publish.invalid')}</strong>}
      {problems.map((problem, at) => (
        <div key={at}>
          {problem.path !== '' && <code>{problem.path}</code>} {problemText(problem)}
        </div>
      ))}
    </Note>
  )
  if (outcome === null) return found
  const { version, schedule: own, is_new: isNew } = outcome
  const others = schedules.filter(({ origin }) => origin !== 'document')
  return (
    <>
      <p>
        <strong>{t(isNew ? 'publish.becomes' : 'publish.known', { version })}</strong> {t('publish.about')}
      </p>
      {found}
      <DataErrors />
      <h3>{t('publish.schedules')}</h3>
      {own == null && others.length === 0 ? (
        <p className="muted">{t('publish.noSchedules')}</p>
      ) : (
        <ul className={styles['schedules']} aria-label={t('publish.schedules')}>
          {own != null && (
            <Schedule of={own} before={schedules.find(({ origin }) => origin === 'document')} />
          )}
          {others.map((each) => (
            <Schedule key={each.name} of={{ ...each, change: 'unchanged' }} before={each} />
          ))}
        </ul>
      )}
      {own?.next_due_at != null &&
        own.change !== 'unchanged' &&
        own.enabled &&
        own.when['cron'] !== undefined && <DueTimes when={own.when} />}
    </>
  )
}

/** The server refuses an invalid document, but not one whose errors show only with data. */
function DataErrors() {
  const { t } = useTranslation('editor')
  const titles = useTitles()
  const errors = useEditorState((state) => state.problems).filter(({ severity }) => severity === 'error')
  const [first] = errors
  if (first === undefined) return null
  const place = first.operator_id === undefined ? '' : `${titles.operator(first.operator_id)}: `
  return (
    <Note tone="warn">
      {t('publish.errors', { count: errors.length, first: place + problemText(first) })}
    </Note>
  )
}

const kinds = { created: 'added', changed: 'changed', removed: 'removed', unchanged: 'follows' } as const
const tones = { added: 'good', changed: 'warn', removed: 'bad', follows: 'busy', pinned: 'idle' } as const

interface ScheduleProps {
  readonly of: DocumentScheduleView
  readonly before: ScheduleView | undefined
}

function Schedule({ of: { name, change, when, enabled, next_due_at: next }, before }: ScheduleProps) {
  const { t } = useTranslation('editor')
  const version = before?.target['version']
  const kind = typeof version === 'number' ? 'pinned' : kinds[change]
  return (
    <li>
      <strong>{name}</strong>
      <Tag tone={tones[kind]}>{t(`publish.schedule.${kind}`, { version })}</Tag>
      {!enabled && kind !== 'removed' && <Tag>{t('publish.paused')}</Tag>}
      <span>
        {kind === 'changed' && before !== undefined && (
          <>
            <ScheduleWhen when={before.when} /> →{' '}
          </>
        )}
        <ScheduleWhen when={when} />
      </span>
      {enabled && next !== null && (
        <span className="muted">
          {t('publish.next')} <When at={next} />
        </span>
      )}
    </li>
  )
}
