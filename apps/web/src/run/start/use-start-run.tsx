import type { ApiRequest, BodyOf } from '@celeriac/client'
import type { DagView, SubmittedRunView } from '@celeriac/contracts/http'
import { useNavigate } from '@tanstack/react-router'
import { useState, type ReactNode } from 'react'
import { api, requests, type ApiError } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { dagRequest, type RunValues } from './run-values.ts'
import { ValuesDialog } from './values-dialog.tsx'

export interface RunWish {
  readonly dag: string
  /** Null stands for the newest. */
  readonly version: number | null
  /** What the form begins with in place of the defaults. */
  readonly values?: RunValues | undefined
  readonly isDraft?: boolean | undefined
  readonly onCancel?: () => void
}

export interface RunStarter {
  readonly start: (wish: RunWish) => void
  readonly isPending: boolean
  readonly error: ApiError | null
  readonly forgetError: () => void
  /** The form for values, which the caller renders. */
  readonly dialog: ReactNode
}

/** Starts a run and goes to its page. A document with parameters gets a form first. */
export function useStartRun(): RunStarter {
  const navigate = useNavigate()
  const [asked, setAsked] = useState<{ readonly dag: DagView; readonly wish: RunWish } | null>(null)
  const submit = useChange((request: ApiRequest<SubmittedRunView>) => api.send(request), 'runs', 'dags')
  const send = (dag: DagView, wish: RunWish, parameters: RunValues): void =>
    submit.mutate(
      requests.runDag(dag.id, { version: dag.version, parameters, draft: wish.isDraft } as BodyOf<'runDag'>),
      { onSuccess: ({ id }) => void navigate({ to: '/runs/$run', params: { run: id } }) },
    )
  const open = useChange(async (wish: RunWish) => {
    submit.reset()
    const dag = await api.send(dagRequest(wish.dag, wish.version))
    if ((dag.parameters ?? []).length === 0) send(dag, wish, {})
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
        dag={asked.dag}
        given={asked.wish.values ?? {}}
        isSent={isSent}
        error={submit.error}
        onStart={(values) => send(asked.dag, asked.wish, values)}
        onClose={() => {
          setAsked(null)
          forgetError()
          asked.wish.onCancel?.()
        }}
      />
    ),
  }
}
