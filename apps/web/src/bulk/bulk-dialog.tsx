import type { ChangedRunsView, ChangedRunView } from '@celeriac/contracts/http'
import { useMutation, useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../api/client.ts'
import { refresh, useRead } from '../api/queries.ts'
import { Progress } from '../ui/progress.tsx'
import { Tag } from '../ui/tag.tsx'
import { RunImpact } from '../run/again/run-impact.tsx'
import { valuesText } from '../run/parameters.ts'
import { errorText } from '../text/server-text.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Fault, Note } from '../ui/fault.tsx'
import { Checkbox } from '../ui/fields.tsx'
import { When } from '../ui/format.tsx'
import { Loaded } from '../ui/loaded.tsx'
import { Stack } from '../ui/page.tsx'
import { Table } from '../ui/table.tsx'
import styles from './bulk.module.css'
import { namesOperator, ScopeFields, type Scope } from './scope-fields.tsx'

export interface BulkDialogProps {
  readonly action: ChangedRunsView['action']
  readonly ids: readonly string[]
  /** These are rerun too once an operator is chosen. */
  readonly succeededIds?: readonly string[]
  readonly onClose: (hasChanged: boolean) => void
}

const isChanged = ({ outcome }: ChangedRunView): boolean => outcome !== 'skipped' && outcome !== 'refused'

/** Shows what will happen to each run, does it in the order of that plan, and shows what happened. */
export function BulkDialog({ action, ids: givenIds, succeededIds, onClose }: BulkDialogProps) {
  const { t } = useTranslation(['dags', 'common'])
  const [options, setOptions] = useState({ newest: false, superseded: false })
  const [chosen, setChosen] = useState<Scope | null>(null)
  const usual: Scope = { kind: options.newest ? 'all' : 'failed', operator: '' }
  const scope = chosen === null || chosen.kind === 'all' ? usual : chosen
  const isPart = namesOperator(scope)
  const part =
    scope === usual ? {} : { from: isPart ? scope.operator : 'failed', only: scope.kind === 'only' }
  const ids = isPart ? [...new Set([...givenIds, ...(succeededIds ?? [])])] : givenIds
  const [done, setDone] = useState<ReadonlyMap<string, ChangedRunView>>(new Map())
  const plan = useQuery({
    queryKey: ['run-changes', action, ids, options, part],
    queryFn: () =>
      api.changeRuns(
        { action, runs: ids, ...options, ...part, dry_run: true, details: true },
        { timeoutMs: null },
      ),
    placeholderData: (previous) => previous,
    staleTime: Infinity,
    gcTime: 0,
  })
  const planned = plan.data?.items ?? []
  const [dag, otherDag] = new Set(planned.flatMap((item) => item.dag_name ?? []))
  const isOff = action !== 'rerun' || dag === undefined || otherDag !== undefined
  const operators = useRead(requests.getDag(dag ?? '-'), { isOff }).data?.operators ?? []
  const wanted = planned.filter(isChanged)
  // `work.isPending` arrives a moment later, which is too late for the second half of a double click.
  const isWorking = useRef(false)
  const work = useMutation({
    async mutationFn() {
      // The server finishes this one request even if the page is closed.
      const runs = wanted.map(({ run_id: id }) => id)
      const { items } = await api.changeRuns(
        { action, runs, ...options, ...part, complete: true },
        { timeoutMs: null },
      )
      setDone(new Map(items.map((item) => [item.run_id, item])))
    },
    // The answer may have been lost after some runs were changed.
    onError: () => void plan.refetch(),
    onSettled() {
      isWorking.current = false
      void refresh('runs', 'dags', 'schedules')
    },
    // Without this, a change would wait for the network and start at a time that nobody chose.
    networkMode: 'always',
  })
  const close = (): void => {
    if (!isWorking.current) onClose(done.size > 0)
  }
  const hasEnded = work.isSuccess || work.isError
  const changed = [...done.values()].filter(isChanged).length
  const outdated = planned.filter((item) => item.is_outdated).length
  const hasSuperseded = options.superseded || planned.some(({ reason }) => reason === 'superseded')
  const confirm = {
    children: t(`bulk.${action}.confirm`, { count: wanted.length }),
    look: action === 'cancel' ? ('danger' as const) : ('main' as const),
    isDisabled: work.isPending || plan.isPlaceholderData || wanted.length === 0,
    onPress: (): void => {
      if (isWorking.current) return
      isWorking.current = true
      work.mutate()
    },
  }
  return (
    <Dialog
      title={t(`bulk.${action}.title`)}
      onClose={close}
      actions={
        <>
          {/* The confirming button loses the focus when it is disabled. The key mounts this one again, to take it. */}
          <Button key={work.status} autoFocus={hasEnded} isDisabled={work.isPending} onPress={close}>
            {t(work.isSuccess ? 'bulk.done' : 'bulk.back')}
          </Button>
          {!work.isSuccess && <Button {...confirm} />}
        </>
      }
    >
      <Stack>
        {work.isIdle && <p>{t(options.newest || isPart ? 'bulk.rerun.order' : `bulk.${action}.meaning`)}</p>}
        {work.isIdle && action === 'rerun' && outdated > 0 && (
          <div>
            <Checkbox
              label={t('bulk.newest')}
              isSelected={options.newest}
              onChange={(newest) => setOptions({ ...options, newest })}
            />
            <p className="hint">
              {t(options.newest ? 'bulk.newestOn' : 'bulk.newestOff', { count: outdated })}
            </p>
          </div>
        )}
        {work.isIdle && action === 'rerun' && (
          <ScopeFields
            scope={scope}
            kinds={[...(options.newest ? (['all'] as const) : []), 'failed', 'from', 'only']}
            operators={operators}
            onChange={setChosen}
          />
        )}
        {work.isIdle && hasSuperseded && (
          <Checkbox
            label={t('bulk.superseded')}
            isSelected={options.superseded}
            onChange={(superseded) => setOptions({ ...options, superseded })}
          />
        )}
        {work.isPending && <Progress label={t('bulk.progress', { total: wanted.length })} share={null} />}
        {work.isSuccess && (
          <Note tone={changed === planned.length ? 'good' : 'warn'}>
            {t(`bulk.${action}.result`, { count: changed })}{' '}
            {changed < planned.length && t('bulk.unchanged', { count: planned.length - changed })}
          </Note>
        )}
        {work.isIdle && <RunImpact plans={wanted} />}
        <Fault error={work.error} />
        <Loaded from={plan}>{() => <Outcomes planned={planned} done={done} />}</Loaded>
      </Stack>
    </Dialog>
  )
}

interface OutcomesProps {
  readonly planned: readonly ChangedRunView[]
  readonly done: ReadonlyMap<string, ChangedRunView>
}

/** Runs that are not changed come first, so that a long list cannot hide them. */
function Outcomes({ planned, done }: OutcomesProps) {
  const { t } = useTranslation('dags')
  const items = planned.map((item) => done.get(item.run_id) ?? item)
  const hasSeveralDags = new Set(items.map((item) => item.dag_name)).size > 1
  const hasOtherValues = new Set(items.map(({ parameters }) => valuesText(parameters))).size > 1
  const outcomeOf = ({ run_id: id, outcome, reason, error, other_run_id: other }: ChangedRunView) => (
    <>
      <Tag
        tone={outcome === 'refused' ? 'bad' : outcome === 'skipped' ? 'warn' : done.has(id) ? 'good' : 'idle'}
      >
        {t(done.has(id) ? `bulk.did.${outcome}` : `bulk.will.${outcome}`)}
      </Tag>{' '}
      {error !== undefined && errorText(error)}
      {reason !== undefined && t(`bulk.reason.${reason}`)}{' '}
      {other !== undefined && (
        <Link to="/runs/$run" params={{ run: other }}>
          {t('bulk.otherRun')}
        </Link>
      )}
    </>
  )
  return (
    <div className={styles['outcomes']}>
      <Table
        label={t('bulk.runs')}
        rows={items.toSorted((a, b) => Number(isChanged(a)) - Number(isChanged(b)))}
        keyOf={({ run_id: id }) => id}
        columns={[
          {
            title: t('due'),
            width: '45%',
            cell: ({ run_id: run, at, dag_name: dag, parameters }) => (
              <>
                <Link to="/runs/$run" params={{ run }}>
                  {hasSeveralDags && `${dag ?? ''} · `}
                  <When at={at} otherwise={run} />
                </Link>
                {hasOtherValues && <div className="hint">{valuesText(parameters)}</div>}
              </>
            ),
          },
          { title: t('bulk.outcome'), cell: outcomeOf },
        ]}
      />
    </div>
  )
}
