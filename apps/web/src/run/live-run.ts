import { pause, withEvents, type ApiRequest } from '@celeriac/client'
import type { RunEventView, RunView } from '@celeriac/contracts/http'
import { keepPreviousData, queryOptions, useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { api, requests, ApiError } from '../api/client.ts'
import { keyOf, queryClient, readQuery } from '../api/queries.ts'
import { useMay } from '../api/session.ts'
import { OperatorStates } from '../graph/operator-states.ts'
import { useIsVisible } from '../ui/visible.ts'
import { followRun } from './follow-run.ts'
import { isFinalRun, saysMoreNow } from './run-changes.ts'

export const runKey = (id: string) => keyOf(requests.getRun(id))

/** Changes are drawn together: an eye sees no more. */
const drawEveryMs = 200
/** What events leave out is read this often at most; a large run is a large answer. */
const readEveryMs = (operators: number): number => 1_500 + operators * 5

const isTransient = (error: unknown): boolean =>
  error instanceof ApiError && (error.status === 0 || error.status >= 500)

/** A failed read is repeated, because no event follows the end of a run to ask for another. */
export const runQuery = (id: string) =>
  queryOptions<RunView, ApiError>({
    ...readQuery(requests.getRun(id)),
    placeholderData: keepPreviousData,
    refetchInterval: ({ state }) => (isTransient(state.error) ? 5_000 : false),
  })

/** A run that stays up to date while somebody looks at it. */
export function useLiveRun(id: string) {
  const run = useQuery(runQuery(id))
  const isVisible = useIsVisible()
  // A stream that was refused for want of a session begins again with the next one.
  const isSignedIn = useMay('viewer')
  const isOpen = run.data !== undefined && run.data.id === id && !isFinalRun(run.data.state)
  useEffect(() => {
    if (!isOpen || !isVisible || !isSignedIn) return
    const end = new AbortController()
    keepUpToDate(id, end.signal)
    return () => end.abort()
  }, [id, isOpen, isVisible, isSignedIn])
  return run
}

/** Reads a part of a run that its events leave out, such as items: repeatedly while it is open, and once when it ends. */
export const useRunPart = <T>({ state, version }: RunView, request: ApiRequest<T>, isOff = false) =>
  useQuery<T, ApiError>({
    ...readQuery(request),
    queryKey: [...keyOf(request), state, version],
    placeholderData: keepPreviousData,
    enabled: !isOff,
    refetchInterval: isFinalRun(state) ? false : 2_000,
  })

export function keepUpToDate(id: string, signal: AbortSignal): void {
  let waiting: RunEventView[] = []
  /** Told while the run was being read: its answer may be older. */
  let sinceRead: RunEventView[] = []
  let drawing: ReturnType<typeof setTimeout> | undefined
  let isReading = false

  const readAgain = (): void => void queryClient.invalidateQueries({ queryKey: runKey(id) })
  const show = (run: RunView): void => {
    queryClient.setQueryData<RunView>(runKey(id), run)
    // A final state stops the following, but the events that led to it carry no outputs.
    if (isFinalRun(run.state)) readAgain()
  }
  const draw = (): void => {
    drawing = undefined
    const events = waiting
    waiting = []
    const old = queryClient.getQueryData<RunView>(runKey(id))
    if (old === undefined) return
    show(withEvents(old, events))
    if (saysMoreNow(events)) void read(readEveryMs(old.operators.length))
  }
  const read = async (thenWaitMs: number): Promise<void> => {
    if (isReading) return
    isReading = true
    await pause(Math.min(thenWaitMs, 300), signal)
    sinceRead = []
    let mustRetry = false
    try {
      const fresh = await api.getRun(id, { signal })
      if (!signal.aborted) show(withEvents(fresh, sinceRead))
    } catch (error) {
      mustRetry = isTransient(error)
    }
    await pause(thenWaitMs, signal)
    isReading = false
    // The answer lacks the outputs of operators that ended after the request.
    if (!signal.aborted && (mustRetry || saysMoreNow(sinceRead))) void read(thenWaitMs)
  }
  const onEvent = (event: RunEventView): void => {
    waiting.push(event)
    sinceRead.push(event)
    if (event.event === 'end') {
      // The whole of it, once more: nobody tells of it any more.
      clearTimeout(drawing)
      readAgain()
    } else drawing ??= setTimeout(draw, drawEveryMs)
  }
  signal.addEventListener('abort', () => clearTimeout(drawing), { once: true })
  void followRun(id, signal, { onEvent, onGap: readAgain })
}

/** The operators of a run for its graph: each one drawn hears of itself alone. For one run as long as it is shown. */
export function useOperatorStates(run: RunView): OperatorStates {
  const [states] = useState(() => {
    const made = new OperatorStates()
    for (const operator of run.operators) made.set(operator.id, operator)
    return made
  })
  useEffect(() => {
    for (const operator of run.operators)
      if (states.get(operator.id) !== operator) states.set(operator.id, operator)
  }, [run, states])
  return states
}
