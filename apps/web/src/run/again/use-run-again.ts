import type { DagView, RunView } from '@celeriac/contracts/http'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useRef, useState } from 'react'
import { api, requests, type ApiError } from '../../api/client.ts'
import { useChange, useRead } from '../../api/queries.ts'
import { isFinalRun } from '../run-changes.ts'
import { showRun } from '../run-commands.ts'
import { areValidOptions, noRunOptions, optionsToSend, tagNewRun } from '../run-options.tsx'
import { useRunKey } from '../start/run-key.ts'
import { editedValues, spellValues, type RunValues } from '../start/run-values.ts'
import { planAgain, type AgainChoice, type PlannedAgain, type Scope } from './plan-again.ts'

export interface AgainStart {
  /** The operator or item that the dialog is opened from. */
  readonly operator?: string | undefined
  readonly wantsCurrentData?: boolean
}

function listScopes(run: RunView, operator: string | undefined): readonly Scope[] {
  const hasFailure =
    isFinalRun(run.state) && run.operators.some(({ state }) => state !== 'succeeded' && state !== 'skipped')
  const whole: Scope[] = hasFailure ? ['failed', 'all'] : ['all']
  return operator === undefined ? whole : ['from', 'only', 'to', ...whole]
}

/** Leaves out the context and the targets, which may hold the moment of planning. */
const summarize = ({ plan }: PlannedAgain): string =>
  JSON.stringify([
    plan.operators.map(({ action }) => action),
    plan.datasets,
    plan.effects?.map(({ kind, appends, deployment, later_write: later }) => [
      kind,
      appends,
      deployment,
      later !== undefined,
    ]),
  ])

/** The choices of the dialog, their plan, and the request that carries the plan out. */
export function useRunAgain(run: RunView, newer: number | null, given: AgainStart, onStarted: () => void) {
  const { operator } = given
  const [navigate, runKey, isSent] = [useNavigate(), useRunKey(), useRef(false)]
  // An item exists only in its own run, so nothing about that run can change.
  const isItem = operator !== undefined && !run.operators.some(({ id }) => id === operator)
  const scopes: readonly Scope[] = isItem ? ['from', 'only'] : listScopes(run, operator)
  const [firstScope = 'all'] = scopes
  const [form, setForm] = useState({
    scope: firstScope,
    operators: (operator === undefined ? [] : [operator]) as readonly string[],
    // After a failure, a newer version or file is most likely the fix.
    version: firstScope === 'failed' ? (newer ?? run.dag_version) : run.dag_version,
    wantsCurrentData:
      given.wantsCurrentData ?? (!isItem && run.state === 'failed' && run.replaced_datasets !== undefined),
    isSeparate: false,
    edits: {} as RunValues,
    options: noRunOptions,
  })
  const read = useRead(requests.getDagVersion(run.dag_id, form.version))
  const dag = read.isPlaceholderData ? undefined : read.data
  const isSeparate = form.isSeparate && form.scope === 'all'
  // A separate run inherits nothing, so it is given the values that do not follow from its own time.
  const carried = Object.entries(isSeparate ? spellValues(run.context) : {}).filter(
    ([name, value]) =>
      value !== null && dag?.parameters?.find((each) => each.name === name)?.default_from === undefined,
  )
  // An operator that runs alone gets its inputs from this run, so only a source can read another file.
  const canUseCurrentData =
    form.scope !== 'only' ||
    run.operators.some(
      ({ id, upstream, algo_name: algorithm }) =>
        form.operators.includes(id) && (upstream.length === 0 || algorithm.endsWith('read_file')),
    )
  const wantsCurrentData = form.wantsCurrentData && canUseCurrentData
  const choice: AgainChoice = {
    scope: form.scope,
    operators: form.operators,
    wantsCurrentData,
    isSeparate,
    parameters: editedValues(run, dag?.parameters ?? [], { ...Object.fromEntries(carried), ...form.edits }),
    options: optionsToSend(form.options),
  }
  const isValid = dag !== undefined && areValidOptions(form.options)
  const planned = useQuery<PlannedAgain, ApiError>({
    queryKey: ['run-again', run.id, run.state, dag?.version, choice],
    queryFn: () => planAgain(api, run, dag as DagView, choice),
    enabled: isValid,
    placeholderData: keepPreviousData,
    staleTime: Infinity,
    gcTime: 0,
  })
  const start = useChange(
    async (shown: PlannedAgain): Promise<'started' | 'changed'> => {
      // A file may have been uploaded, or a model promoted, while the dialog was open.
      const { data: again = shown } = await planned.refetch({ throwOnError: true })
      if (summarize(again) !== summarize(shown)) return 'changed'
      const { id } =
        again.way === 'rerun'
          ? showRun(await api.rerunRun(run.id, again.body))
          : await api.runDag(run.dag_id, again.body, { idempotencyKey: runKey.of(again.body) })
      await tagNewRun(id, form.options)
      if (id !== run.id) await navigate({ to: '/runs/$run', params: { run: id } })
      onStarted()
      return 'started'
    },
    'runs',
    'dags',
    'attention',
    'experiments',
  )
  const isReady = isValid && planned.isSuccess && !planned.isPlaceholderData && !start.isPending
  return {
    form,
    scopes,
    isItem,
    canUseCurrentData,
    dag,
    isReady,
    planned: planned.data,
    hasPlanChanged: start.data === 'changed',
    error: start.error ?? planned.error ?? read.error,
    retry: planned.isError ? () => void planned.refetch() : undefined,
    change(part: Partial<typeof form>): void {
      if (isSent.current) return
      start.reset()
      setForm({ ...form, ...part })
    },
    start(): void {
      // `isPending` arrives too late for the second half of a double click.
      if (!isReady || isSent.current) return
      isSent.current = true
      start.mutate(planned.data, { onSettled: () => (isSent.current = false) })
    },
  }
}
export type RunAgain = ReturnType<typeof useRunAgain>
