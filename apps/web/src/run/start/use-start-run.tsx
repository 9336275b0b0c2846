import type { BodyOf } from '@celeriac/client'
import type { DagView } from '@celeriac/contracts/http'
import { useNavigate } from '@tanstack/react-router'
import { useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { api, type ApiError } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { areValidOptions, noRunOptions, optionsToSend, RunOptionFields, tagNewRun } from '../run-options.tsx'
import { DueField, dueToSend } from './due-field.tsx'
import { useRunKey } from './run-key.ts'
import { dagRequest, type RunValues } from './run-values.ts'
import { ValuesDialog } from './values-dialog.tsx'

export interface RunWish {
  readonly dag: string
  /** Null stands for the newest. */
  readonly version: number | null
  /** What the form begins with in place of the defaults. */
  readonly values?: RunValues | undefined
  readonly isDraft?: boolean | undefined
  readonly isDryRun?: boolean | undefined
  /** Opens the form even if the document has no parameters, for options such as the pool. */
  readonly asksOptions?: boolean
}

export interface RunStarter {
  readonly start: (wish: RunWish) => void
  readonly isPending: boolean
  readonly error: ApiError | null
  readonly forgetError: () => void
  /** The form for values, which the caller renders. */
  readonly dialog: ReactNode
}

/** Starts a run and goes to its page. A document that has parameters or reads its interval gets a form first. */
export function useStartRun(): RunStarter {
  const { t } = useTranslation('editor')
  const navigate = useNavigate()
  const runKey = useRunKey()
  const [asked, setAsked] = useState<{ readonly dag: DagView; readonly wish: RunWish } | null>(null)
  const [options, setOptions] = useState(noRunOptions)
  const [due, setDue] = useState('')
  const submit = useChange(
    async ({ dag, body }: { readonly dag: string; readonly body: BodyOf<'runDag'> }) => {
      const run = await api.runDag(dag, body, {
        idempotencyKey: runKey.of([dag, body]),
      })
      await tagNewRun(run.id, options)
      return run
    },
    'runs',
    'dags',
  )
  const send = ({ id: dag, version }: DagView, wish: RunWish, parameters: RunValues): void =>
    submit.mutate(
      {
        dag,
        body: {
          version,
          parameters,
          draft: wish.isDraft,
          dry_run: wish.isDryRun,
          ...optionsToSend(options),
          ...dueToSend(due),
        } as BodyOf<'runDag'>,
      },
      {
        onSuccess: ({ id }) =>
          void navigate({ to: '/runs/$run', params: { run: id } }).then(runKey.renewSoon),
      },
    )
  const open = useChange(async (wish: RunWish) => {
    submit.reset()
    const dag = await api.send(dagRequest(wish.dag, wish.version))
    const hasQuestions = (dag.parameters ?? []).length > 0 || dag.reads_interval === true
    if (!hasQuestions && wish.asksOptions !== true) send(dag, wish, {})
    else setAsked({ dag, wish })
  })
  const forgetError = (): void => {
    open.reset()
    submit.reset()
  }
  // Until the page of the run has loaded, another click would start a second run.
  const isSent = submit.isPending || submit.isSuccess
  return {
    start: open.mutate,
    isPending: open.isPending || isSent,
    error: asked === null ? (open.error ?? submit.error) : null,
    forgetError,
    dialog: asked !== null && (
      <ValuesDialog
        title={t('trial.start', { name: asked.dag.name })}
        declared={asked.dag.parameters ?? []}
        given={asked.wish.values ?? {}}
        isDisabled={isSent || !areValidOptions(options)}
        error={submit.error}
        onStart={(values) => send(asked.dag, asked.wish, values)}
        onClose={() => {
          setAsked(null)
          setOptions(noRunOptions)
          setDue('')
          forgetError()
        }}
      >
        <DueField value={due} readsInterval={asked.dag.reads_interval === true} onChange={setDue} />
        <RunOptionFields options={options} onChange={setOptions} />
      </ValuesDialog>
    ),
  }
}
