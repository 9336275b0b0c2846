import type { RunView } from '@celeriac/contracts/http'
import { isVerdict } from '@celeriac/core'
import { Link } from '@tanstack/react-router'
import {
  CalendarClock,
  Hash,
  Timer,
  TriangleAlert,
  UserCheck,
  UserRound,
  Waypoints,
  XCircle,
} from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { ConsentButton } from '../../models/consent-button.tsx'
import { RunAgainButton } from '../../run/again/run-again-button.tsx'
import { valueText } from '../../run/parameters.ts'
import { countStates, findFirstFailure, isFinalRun } from '../../run/run-changes.ts'
import { spellValues } from '../../run/start/run-values.ts'
import { StartedBy } from '../../run/started-by.tsx'
import { StateCounts } from '../../run/state-counts.tsx'
import { WhyRun } from '../../run/why.tsx'
import { toPaletteWords } from '../../text/palette-words.ts'
import { warningText, withoutCodeName } from '../../text/server-text.ts'
import { CopyButton } from '../../ui/copy-button.tsx'
import { Took, useFormats, When } from '../../ui/format.tsx'
import { RunAnnotations } from './run-annotations.tsx'
import styles from './run.module.css'

export interface RunFactsProps {
  readonly run: RunView
  readonly choose: (id: string) => void
}

export function RunFacts({ run, choose }: RunFactsProps) {
  const { t } = useTranslation('runs')
  const { duration } = useFormats()
  const { parent, timeout_s: timeout } = run
  const source = run.operators.findLast(({ reuse }) => reuse?.kind === 'taken')?.reuse?.run
  const limit = timeout === undefined ? '' : duration(timeout * 1_000)
  return (
    <div className={styles['facts']}>
      <StateCounts counts={countStates(run.operators)} />
      <span title={t('fact.took')}>
        <Timer size={14} aria-hidden />
        {run.started_at === null && t('fact.waitsSince')}
        <span>
          <Took from={run.started_at ?? run.created_at} to={run.finished_at} />
        </span>
        {limit !== '' && run.timed_out !== true && (
          <span className="muted">{t('fact.limit', { limit })}</span>
        )}
      </span>
      <span title={t('fact.created')}>
        <CalendarClock size={14} aria-hidden />
        <When at={run.created_at} />
      </span>
      <span title={t('fact.by')}>
        <UserRound size={14} aria-hidden />
        <StartedBy by={run.submitted_by} />
      </span>
      <details className={styles['ids']}>
        <summary>{t('fact.id')}</summary>
        <span title={t('fact.id')}>
          <Hash size={14} aria-hidden />
          <code title={run.id}>{run.id}</code>
          <CopyButton text={run.id} label={t('fact.copyId')} />
        </span>
        {run.trace_id !== undefined && (
          <span title={t('fact.traceId')}>
            <Waypoints size={14} aria-hidden />
            <code>{run.trace_id}</code>
            <CopyButton text={run.trace_id} label={t('fact.copyTraceId')} />
          </span>
        )}
      </details>
      {parent !== undefined && (
        <Link to="/runs/$run" params={{ run: parent.run_id }} search={{ operator: parent.operator_id }}>
          {t('origin.parent', { operator: parent.operator_id })}
        </Link>
      )}
      {run.operators.some(({ kind, attempt }) => kind === 'run' && attempt > 0) && (
        <Link to="/runs" search={{ parent: run.id }}>
          {t('origin.children')}
        </Link>
      )}
      {run.trigger === 'event' && <span>{t('origin.event')}</span>}
      {run.is_draft === true && <span>{t(run.is_dry_run === true ? 'origin.dry' : 'origin.draft')}</span>}
      {run.pool !== undefined && <span>{t('fact.pool', { pool: run.pool })}</span>}
      {run.priority !== undefined && <span>{t('fact.priority', { seconds: run.priority })}</span>}
      {run.ignores_cache === true && <span>{t('fact.noCache')}</span>}
      {source !== undefined && (
        <Link to="/runs/$run" params={{ run: source }}>
          {t('origin.source')}
        </Link>
      )}
      {run.trigger === 'backfill' && <span>{t('origin.backfill')}</span>}
      {run.replaced_datasets?.map(({ id, name }) => (
        <strong key={id}>{t('origin.olderData', { name })}</strong>
      ))}
      {run.replaced_datasets !== undefined && isFinalRun(run.state) && (
        <RunAgainButton runId={run.id} label={t('again.currentData')} wantsCurrentData />
      )}
      {run.held_versions?.map(({ model, version, reason, needs_consent: isAsked }) => (
        <span key={`${model}/${version}`}>
          {t('origin.held', { model, version, reason: t(`origin.reasons.${reason}`) })}
          {isAsked && <ConsentButton name={model} version={version} />}
        </span>
      ))}
      {run.context !== undefined && <RunContext {...run.context} />}
      {run.models?.map(({ reference, version }) => (
        <code key={reference}>{`${reference} = v${version}`}</code>
      ))}
      <RunAnnotations runId={run.id} />
      {!isFinalRun(run.state) && run.state !== 'running' && <WhyRun run={run.id} />}
      {run.timed_out === true && (
        <strong className={styles['badText']}>{t('fact.timedOut', { limit })}</strong>
      )}
      <FirstApproval run={run} choose={choose} />
      <FirstFailure run={run} choose={choose} />
      <AllowedFailures run={run} choose={choose} />
      <MainWarning run={run} choose={choose} />
    </div>
  )
}

/** The interval that a scheduled run stands for, and the values of any run. */
function RunContext({
  parameters,
  form,
  interval_start: start,
  interval_end: end,
}: NonNullable<RunView['context']>) {
  const { t } = useTranslation('runs')
  const { instant } = useFormats()
  const values = Object.entries(spellValues({ parameters, form })).map(
    ([name, value]) => `${name} = ${valueText(value)}`,
  )
  return (
    <>
      {start !== end && (
        <span title={`${start} – ${end}`}>
          {t('fact.interval', { start: instant(start), end: instant(end) })}
        </span>
      )}
      {values.length > 0 && (
        <code className="ellipsis" title={values.join('\n')}>
          {values.join(' · ')}
        </code>
      )}
    </>
  )
}

/** Links to the earliest verdict, or else to the last operator that has a warning, which is usually the evaluation. */
function MainWarning({ run, choose }: RunFactsProps) {
  const [doubted] = run.operators
    .filter(({ warnings = [] }) => warnings.some(({ code }) => isVerdict(code)))
    .toSorted((a, b) => (a.finished_at ?? '').localeCompare(b.finished_at ?? ''))
  const operator = doubted ?? run.operators.findLast(({ warnings = [] }) => warnings.length > 0)
  const warning = operator?.warnings?.find(({ code }) => doubted === undefined || isVerdict(code))
  if (operator === undefined || warning === undefined) return null
  const text = warningText(warning)
  return (
    <button
      type="button"
      className={styles['failure']}
      data-tone="warn"
      title={text}
      onClick={() => choose(operator.id)}
    >
      <TriangleAlert size={14} aria-hidden />
      {operator.id}: {text}
    </button>
  )
}

function FirstApproval({ run, choose }: RunFactsProps) {
  const { t } = useTranslation('runs')
  const first = run.operators.find(({ kind, state }) => kind === 'approval' && state === 'waiting')
  if (first === undefined) return null
  return (
    <button type="button" className={styles['failure']} data-tone="wait" onClick={() => choose(first.id)}>
      <UserCheck size={14} aria-hidden />
      {t('approval.needed', { operator: first.id })}
    </button>
  )
}

function AllowedFailures({ run, choose }: RunFactsProps) {
  const { t } = useTranslation('runs')
  const ids = run.operators
    .filter((each) => each.state === 'failed' && each.allow_failure === true)
    .map(({ id }) => id)
  const [first] = ids
  if (first === undefined) return null
  return (
    <button type="button" className={styles['failure']} data-tone="warn" onClick={() => choose(first)}>
      <TriangleAlert size={14} aria-hidden />
      {t('failure.allowed', { operators: ids.join(', ') })}
    </button>
  )
}

/** What began it, one click away: the others often failed because of it. */
function FirstFailure({ run, choose }: RunFactsProps) {
  const { t } = useTranslation('runs')
  const first = findFirstFailure(run)
  if (first === undefined) return null
  const message = toPaletteWords(withoutCodeName(first.error?.message.split('\n')[0] ?? ''))
  return (
    <button type="button" className={styles['failure']} title={message} onClick={() => choose(first.id)}>
      <XCircle size={14} aria-hidden />
      {t('failure.first', { operator: first.id, message })}
    </button>
  )
}
