import { pause } from '@celeriac/client'
import { useEffect, useRef, useState } from 'react'
import { api, ApiError } from '../../api/client.ts'
import { useIsVisible } from '../../ui/visible.ts'
import { linesOf, type LogLine } from './log-lines.ts'

export interface Log {
  readonly lines: readonly LogLine[]
  readonly isComplete: boolean
  /** Earlier lines were left out, so the numbers of these are not known. */
  readonly isTail: boolean
  /** The store has no log of the attempt that was read last, not even an empty one. */
  readonly isMissing: boolean
  readonly error: ApiError | null
}

const linesAtOnce = 10_000
const tailLines = 1_000
const busyBytes = 256 * 1_024
const askEveryMs = 1_000
const empty: Log = { lines: [], isComplete: false, isTail: false, isMissing: false, error: null }

/** All that an attempt has written so far. */
export async function readWholeLog(
  run: string,
  operator: string,
  attempt: number,
): Promise<readonly LogLine[]> {
  const lines: LogLine[] = []
  const { next_offset: end } = await api.getLogs(run, operator, { attempt, before: 'end', limit: 1 })
  for (let offset = 0; offset < end;) {
    const page = await api.getLogs(run, operator, { attempt, offset, limit: linesAtOnce })
    if (page.next_offset === offset) break
    lines.push(...linesOf(page.lines, { after: lines.length, attempt }))
    offset = page.next_offset
  }
  return lines
}

/**
 * The log of these attempts, one after the other, and what is added to it while somebody looks. That of one attempt begins
 * with its last lines until `wantsWhole` asks for all.
 */
export function useLog(run: string, operator: string, attempts: readonly number[], wantsWhole: boolean): Log {
  const [log, setLog] = useState(empty)
  const isVisible = useIsVisible()
  const wanted = `${run} ${operator} ${attempts.join()}`
  /** Where the reading stopped, so that a tab that comes back goes on there. */
  const place = useRef({ wanted: '', index: 0, offset: 0, isTail: false, lines: [] as LogLine[] })

  useEffect(() => {
    const from = place.current
    if (from.wanted !== wanted || (from.isTail && wantsWhole)) {
      Object.assign(from, { wanted, index: 0, offset: 0, isTail: false, lines: [] })
      setLog(empty)
    }
    if (!isVisible) return
    const end = new AbortController()
    const read = async (): Promise<void> => {
      while (from.index < attempts.length && !end.signal.aborted) {
        const attempt = attempts[from.index] ?? 1
        const beginsAtEnd = from.offset === 0 && attempts.length === 1 && !wantsWhole
        const part = beginsAtEnd
          ? { before: 'end' as const, limit: tailLines }
          : { offset: from.offset, limit: linesAtOnce }
        const page = await api.getLogs(run, operator, { attempt, ...part }, { signal: end.signal })
        end.signal.throwIfAborted()
        from.isTail ||= (page.first_offset ?? 0) > 0
        if (page.lines.length > 0)
          from.lines = from.lines.concat(linesOf(page.lines, { after: from.lines.length, attempt }))
        const bytes = page.next_offset - from.offset
        from.offset = page.next_offset
        if (page.complete) Object.assign(from, { index: from.index + 1, offset: 0 })
        setLog({
          lines: from.lines,
          isComplete: from.index >= attempts.length,
          isTail: from.isTail,
          isMissing: page.missing === true,
          error: null,
        })
        // Pages of long lines are cut by their size, so it is the bytes that tell whether more is waiting.
        if (!page.complete && bytes < busyBytes) await pause(askEveryMs, end.signal)
      }
    }
    const readOn = async (): Promise<void> => {
      while (!end.signal.aborted)
        try {
          return await read()
        } catch (cause) {
          if (end.signal.aborted) return
          const error = cause instanceof ApiError ? cause : new ApiError(0, { detail: String(cause) })
          setLog((log) => ({ ...log, error }))
          if (error.status !== 0 && error.status < 500) return
          await pause(askEveryMs * 3, end.signal)
        }
    }
    void readOn()
    return () => end.abort()
  }, [run, operator, attempts, wanted, wantsWhole, isVisible])
  return log
}
