import type { RunPlanView, RunView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { Note } from '../../ui/fault.tsx'
import { useFormats } from '../../ui/format.tsx'
import styles from './again.module.css'
import type { PlannedAgain } from './plan-again.ts'
import { RunImpact } from './run-impact.tsx'

export function AgainPlan({
  run,
  planned: { way, plan },
}: {
  readonly run: RunView
  readonly planned: PlannedAgain
}) {
  const { t } = useTranslation('runs')
  const { instant } = useFormats()
  const isPart = way === 'replace' && plan.operators.some(({ action }) => action === 'leave_out')
  const due = plan.context?.['due_at']
  return (
    <>
      <p>
        {t(`again.way.${isPart ? 'part' : way !== 'rerun' && run.is_draft === true ? 'draft' : way}`)}{' '}
        {way !== 'separate' && typeof due === 'string' && t('again.due', { at: instant(due) })}
      </p>
      {plan.rerun_warnings?.map((warning) => (
        <Note key={warning} tone="warn">
          {warning}
        </Note>
      ))}
      <PlannedOperators operators={plan.operators} />
      <RunImpact plans={[plan]} />
    </>
  )
}

const mostNamed = 40

function PlannedOperators({ operators }: Pick<RunPlanView, 'operators'>) {
  const { t } = useTranslation('runs')
  const guards = new Map(operators.map(({ id, action }) => [`${id}.when`, action]))
  const shown = operators.filter(({ id, action, changes }) => guards.get(id) !== action || changes.length > 0)
  return (['run', 'take', 'leave_out'] as const).map((action) => {
    const group = shown.filter((operator) => operator.action === action)
    if (group.length === 0) return null
    return (
      <div key={action} className={styles['group']}>
        <h3>{`${t(`again.${action}`)} (${group.length})`}</h3>
        <ul className={styles['operators']} data-action={action} aria-label={t(`again.${action}`)}>
          {group.slice(0, mostNamed).map(({ id, changes }) => (
            <li key={id} data-changed={changes.length > 0 || undefined}>
              {changes.length === 0
                ? id
                : t('again.changed', { id, fields: changes.map(({ field }) => field).join(', ') })}
            </li>
          ))}
          {group.length > mostNamed && <li>{`+${group.length - mostNamed}`}</li>}
        </ul>
      </div>
    )
  })
}
