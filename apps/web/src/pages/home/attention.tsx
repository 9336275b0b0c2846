import type { AttentionItem, AttentionView } from '@celeriac/contracts/http'
import { CheckCircle2, CircleHelp } from 'lucide-react'
import { lazy, Suspense, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { preferences } from '../../app/preferences.ts'
import { useSearchState } from '../../app/search.ts'
import { useRunAgainDialog } from '../../run/again/run-again-button.tsx'
import { loadTexts } from '../../text/texts.ts'
import { Note } from '../../ui/fault.tsx'
import { Select } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Card } from '../../ui/page.tsx'
import { usePointedRow, useSteadyRows } from '../../ui/steady-rows.ts'
import { AcknowledgeDialog, type Choice } from './acknowledge-dialog.tsx'
import { Cause } from './cause.tsx'
import styles from './home.module.css'
import { useTeam } from '../../app/teams.tsx'

const RepairDialog = lazy(async () => {
  // The plan has texts that Home does not load.
  const [dialog] = await Promise.all([
    import('./repair-dialog.tsx'),
    loadTexts(preferences.getState().language),
  ])
  return { default: dialog.RepairDialog }
})

const periods = [1, 7, 30]
/** Looking for the warning behind a failure reads its whole run. */
const maxExplained = 5

/** `isQuiet` hides the card until it has something to report. */
export function Attention({ isQuiet }: { readonly isQuiet: boolean }) {
  const { t } = useTranslation('home')
  const [period, setPeriod] = useSearchState<string>('days', '7')
  const days = periods.find((each) => String(each) === period) ?? 7
  const attention = useRead(requests.getAttention({ days, team: useTeam(), acknowledged: true }), {
    everyMs: 10_000,
  })
  const [choice, choose] = useState<Choice | null>(null)
  const [repaired, setRepaired] = useState<string | null>(null)
  const again = useRunAgainDialog()
  const acknowledged = attention.data?.items.filter((item) => item.acknowledgement !== undefined) ?? []
  const { items = [], unknown = [], cut = [] } = attention.data ?? {}
  if (isQuiet && !attention.isError && items.length + unknown.length + cut.length === 0) return null
  return (
    <Card
      title={t('attention.title')}
      actions={
        <div className={styles['period']}>
          <Select
            isLabelHidden
            label={t('attention.period')}
            value={String(days)}
            choices={periods.map((count) => ({
              value: String(count),
              label: t('attention.days', { count }),
            }))}
            onChange={setPeriod}
          />
        </div>
      }
    >
      <Loaded from={attention}>
        {(view) => (
          <Causes
            view={view}
            isStale={attention.isError}
            onChoose={choose}
            onRunAgain={again.open}
            onRepair={setRepaired}
          />
        )}
      </Loaded>
      {acknowledged.length > 0 && (
        <details className={styles['acknowledged']}>
          <summary>{t('acknowledge.list', { shown: acknowledged.length })}</summary>
          <ul className={styles['causes']}>
            {acknowledged.map((item) => (
              <Cause
                key={item.id}
                item={item}
                onChoose={choose}
                onRunAgain={again.open}
                onRepair={setRepaired}
              />
            ))}
          </ul>
        </details>
      )}
      {choice !== null && <AcknowledgeDialog choice={choice} days={days} onClose={() => choose(null)} />}
      <Suspense>
        {repaired !== null && <RepairDialog schedule={repaired} onClose={() => setRepaired(null)} />}
      </Suspense>
      {again.dialog}
    </Card>
  )
}

interface CausesProps {
  readonly view: AttentionView
  /** The latest request failed, so the view is an earlier one. */
  readonly isStale: boolean
  readonly onChoose: (choice: Choice) => void
  readonly onRunAgain: (run: { readonly runId: string }) => void
  readonly onRepair: (schedule: string) => void
}

/** Unlike the id, this stays the same when another failure joins the item. */
const describeCause = ({
  kind,
  subject,
  operator_id: operator,
  code,
  version,
  since,
  source,
}: AttentionItem): string => JSON.stringify([kind, subject, operator, code, version, since, source])

function Causes({ view: { items, unknown, cut, at }, isStale, ...actions }: CausesProps) {
  const { t, i18n } = useTranslation('home')
  const { short } = useFormats()
  const listOf = (sources: AttentionView['cut']): string =>
    new Intl.ListFormat(i18n.language).format(sources.map((source) => t(`source.${source}`)))
  const open = items.filter((item) => item.acknowledgement === undefined)
  const causes = open.map(describeCause)
  const keyOf = (item: AttentionItem, place: number): string =>
    causes.indexOf(describeCause(item)) === place ? describeCause(item) : String(item.id)
  const [pointed, handlers] = usePointedRow()
  const lines = useSteadyRows(open, keyOf, pointed)
  if (lines.length + unknown.length + cut.length === 0)
    return isStale ? null : (
      <p className={styles['well']} role="status">
        <CheckCircle2 size={20} aria-hidden />
        {t('attention.none')}
      </p>
    )
  const explained = open.filter(({ kind }) => kind === 'failed_runs').slice(0, maxExplained)
  // An outage of the database makes many sources unknown for one reason.
  const reasons = [...new Set(unknown.map(({ message }) => message))]
  return (
    <>
      {isStale && <Note tone="warn">{t('attention.stale', { at: short(at) })}</Note>}
      <ul className={styles['causes']} aria-label={t('attention.title')} {...handlers}>
        {reasons.map((reason) => (
          <li key={reason} data-tone="warn">
            <CircleHelp size={18} aria-hidden />
            <div>
              <strong>
                {t('attention.unknown', {
                  sources: listOf(
                    unknown.flatMap(({ source, message }) => (message === reason ? [source] : [])),
                  ),
                })}
              </strong>
              <p>{reason}</p>
            </div>
          </li>
        ))}
        {lines.map(({ key, row, isGone }) => (
          <Cause key={key} item={row} isGone={isGone} isExplained={explained.includes(row)} {...actions} />
        ))}
      </ul>
      {cut.length > 0 && <Note tone="warn">{t('attention.cut', { sources: listOf(cut) })}</Note>}
    </>
  )
}
