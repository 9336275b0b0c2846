import type { DagView, RunPlanView, RunView } from '@celeriac/contracts/http'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useId, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests, type ApiError } from '../../api/client.ts'
import { useChange, useRead } from '../../api/queries.ts'
import { isFinalRun } from '../../run/run-changes.ts'
import folding from '../../run/run-options.module.css'
import {
  areValidOptions,
  noRunOptions,
  optionsToSend,
  RunOptionFields,
  tagNewRun,
} from '../../run/run-options.tsx'
import { useRunKey } from '../../run/start/run-key.ts'
import { spellValues, type RunValues } from '../../run/start/run-values.ts'
import { ValueFields } from '../../run/start/value-fields.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Checkbox, Select } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Stack } from '../../ui/page.tsx'
import { editedValues, planNewRun, type PlannedRun, type Scope } from './new-run-plan.ts'

export interface NewRunDialogProps {
  readonly run: RunView
  readonly scope: Scope
  /** The DAG's newest version, if the run is of another one. */
  readonly newer: number | null
  readonly onClose: () => void
}

/** Starts a new run for the same due time as `run`. It inherits the values that are not edited here. */
export function NewRunDialog({ run, newer, onClose, ...given }: NewRunDialogProps) {
  const { t } = useTranslation(['runs', 'common'])
  const { instant } = useFormats()
  const [navigate, form, runKey] = [useNavigate(), useId(), useRunKey()]
  const [scope, setScope] = useState(given.scope)
  const [version, setVersion] = useState(scope.kind === 'all' ? run.dag_version : (newer ?? run.dag_version))
  const [edits, setEdits] = useState<RunValues>({})
  const [options, setOptions] = useState(noRunOptions)
  const read = useRead(requests.getDagVersion(run.dag_id, version))
  const dag = read.data?.version === version ? read.data : undefined
  const declared = dag?.parameters ?? []
  const parameters = editedValues(run, declared, edits)
  const isReplacing = isFinalRun(run.state) && run.is_draft !== true && run.parent === undefined
  const source = isReplacing
    ? { replaces: run.id }
    : { reuse: run.id, draft: run.is_draft, dry_run: run.is_dry_run }
  const body = { version, ...source, parameters }
  // Values decide which outputs are out of date. A run of everything needs its plan only for the inherited values.
  const planBody = scope.kind === 'all' ? { ...body, parameters: {} } : body
  const planned = useQuery<PlannedRun, ApiError>({
    queryKey: ['new-run', scope, planBody],
    queryFn: () => planNewRun(run, dag as DagView, scope, planBody),
    enabled: dag !== undefined,
    placeholderData: keepPreviousData,
    gcTime: 0,
  })
  const start = useChange(async () => {
    const request = { ...body, ...planned.data?.selection, ...optionsToSend(options) }
    const { id } = await api.runDag(run.dag_id, request, { idempotencyKey: runKey.of(request) })
    await tagNewRun(id, options)
    await navigate({ to: '/runs/$run', params: { run: id } })
  }, 'experiments')
  const isPlanned = scope.kind === 'all' ? !planned.isPending : planned.isSuccess
  const isReady = isPlanned && !planned.isPlaceholderData && !start.isPending && areValidOptions(options)
  const isWhole =
    scope.kind === 'all' || planned.data?.plan.operators.every(({ action }) => action !== 'leave_out')
  const inherited = spellValues(planned.data?.plan.context ?? run.context)
  return (
    <Dialog
      title={t(`part.${scope.kind}`)}
      onClose={onClose}
      confirm={{ children: t('part.start'), type: 'submit', form, isDisabled: !isReady }}
    >
      <form
        id={form}
        onSubmit={(event) => {
          event.preventDefault()
          if (isReady) start.mutate(undefined, { onSuccess: onClose })
        }}
      >
        <Stack>
          <p>
            {t(run.is_draft === true ? 'part.aboutTrial' : 'part.about', { version })}{' '}
            {run.context !== undefined && t('part.due', { at: instant(run.context.due_at) })}
          </p>
          {run.is_draft !== true && (
            <p className="hint">
              {t(isReplacing ? `part.keeps.${run.trigger ?? 'hand'}` : 'part.separate')}{' '}
              {isReplacing && isWhole !== undefined && t(isWhole ? 'part.covers' : 'part.coversNot')}
            </p>
          )}
          {newer !== null && scope.kind !== 'rest' && (
            <Select
              label={t('part.version')}
              value={String(version)}
              onChange={(chosen) => setVersion(Number(chosen))}
              choices={[
                { value: String(run.dag_version), label: t('part.same', { version: run.dag_version }) },
                { value: String(newer), label: t('part.newest', { version: newer }) },
              ]}
            />
          )}
          <Fault error={read.error} />
          <ValueFields
            declared={declared}
            values={{ ...inherited, ...edits }}
            error={start.error ?? planned.error}
            onChange={(values) => {
              start.reset()
              const changed = Object.entries(values).filter(
                ([name, value]) => Object.hasOwn(edits, name) || value !== inherited?.[name],
              )
              setEdits(Object.fromEntries(changed))
            }}
          />
          {planned.isLoading && <p role="status">{t('common:loading')}</p>}
          {scope.kind !== 'all' && planned.data !== undefined && <PlanLines plan={planned.data.plan} />}
          {'operators' in scope && dag !== undefined && (
            <OperatorChoice
              dag={dag}
              chosen={scope.operators}
              onChange={(operators) => operators.length > 0 && setScope({ ...scope, operators })}
            />
          )}
          <RunOptionFields options={options} onChange={setOptions} />
        </Stack>
      </form>
    </Dialog>
  )
}

function PlanLines({ plan }: { readonly plan: RunPlanView }) {
  const { t } = useTranslation('runs')
  const actions = new Map(plan.operators.map(({ id, action }) => [`${id}.when`, action]))
  const isSilentGuard = ({ id, action, changes }: RunPlanView['operators'][number]): boolean =>
    actions.get(id) === action && changes.length === 0
  return (['run', 'take', 'leave_out'] as const).map((action) => {
    const names = plan.operators
      .filter((operator) => operator.action === action && !isSilentGuard(operator))
      .map(({ id, changes }) =>
        changes.length === 0
          ? id
          : t('part.changed', { id, fields: changes.map(({ field }) => field).join(', ') }),
      )
    return (
      names.length > 0 && (
        <p key={action}>
          <strong>{t(`part.${action}`)}</strong> {names.join(', ')}
        </p>
      )
    )
  })
}

interface OperatorChoiceProps {
  readonly dag: DagView
  readonly chosen: readonly string[]
  readonly onChange: (chosen: readonly string[]) => void
}

function OperatorChoice({ dag, chosen, onChange }: OperatorChoiceProps) {
  const { t } = useTranslation('runs')
  const [isOpen, setOpen] = useState(false)
  const ids = [...new Set([...dag.operators.map(({ id }) => id), ...chosen])]
  return (
    <details className={folding['folded']} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{t('part.operators', { count: chosen.length })}</summary>
      <div className={folding['choices']}>
        {isOpen &&
          ids.map((id) => (
            <Checkbox
              key={id}
              label={id}
              isSelected={chosen.includes(id)}
              onChange={(isChosen) =>
                onChange(isChosen ? [...chosen, id] : chosen.filter((one) => one !== id))
              }
            />
          ))}
      </div>
    </details>
  )
}
