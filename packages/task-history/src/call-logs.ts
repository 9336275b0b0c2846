import type { LogPageView } from '@celeriac/contracts'
import { AppError, type CallAttempt, type RecordedCallDetails } from '@celeriac/core'
import { unfinishedStates } from '@celeriac/queue/failures'
import { isoOf } from '@celeriac/runtime'

/** Offsets count records. */
interface LogQuery {
  readonly offset: number
  readonly before?: number | 'end' | undefined
  readonly limit: number
  readonly attempt?: number | undefined
}

const quietLevels: readonly string[] = ['DEBUG', 'INFO']

/** Gives a page of an attempt's log. The default is the latest attempt that has one. @throws AppError AUTH_FORBIDDEN */
export function readCallLog(
  { attempts, logs = [], state }: RecordedCallDetails,
  { offset, before, limit, attempt: given }: LogQuery,
  reader: { readonly maySeeArguments: boolean },
): LogPageView {
  if (!reader.maySeeArguments)
    throw new AppError(
      'AUTH_FORBIDDEN',
      'a log often repeats the arguments of its call, so it needs the editor role',
    )
  const numbers = numberAttempts(attempts)
  const attempt = given ?? numbers[logs.findLastIndex(Boolean)] ?? numbers.at(-1) ?? 1
  const index = numbers.indexOf(attempt)
  const { count, lines: kept } = logs[index] ?? { count: 0, lines: [] }
  const firstKept = count - kept.length
  const last = before === undefined ? undefined : Math.min(count, before === 'end' ? count : before)
  // A redelivery begins the log of its attempt again.
  const wanted = last === undefined ? (offset > count ? 0 : offset) : Math.max(0, last - limit)
  const from = Math.max(wanted, firstKept)
  const to = Math.max(from, last ?? Math.min(count, from + limit))
  const lines: LogPageView['lines'] = kept
    .slice(from - firstKept, to - firstKept)
    .map(({ at, level, text }) => ({
      at: isoOf(at),
      stream: quietLevels.includes(level) ? 'stdout' : 'stderr',
      text: `${level} ${text}`,
    }))
  if (wanted < from && lines[0] !== undefined)
    lines.unshift({
      at: lines[0].at,
      stream: 'system',
      text: `${from - wanted} earlier records are not kept`,
    })
  const hasEnded =
    !unfinishedStates.includes(state) ||
    attempt < (numbers.at(-1) ?? 0) ||
    attempts[index]?.finishedAt != null
  return {
    attempt,
    lines,
    ...(last !== undefined && { first_offset: from === firstKept ? 0 : from }),
    next_offset: to,
    complete: hasEnded && to >= count,
  }
}

/** Numbers attempts from 1. A replacement counts its retries from 0 again, and the history may lack some attempts. */
function numberAttempts(attempts: readonly CallAttempt[]): number[] {
  let [number, previous] = [0, -1]
  return attempts.map(({ attempt }) => {
    number += attempt > previous ? attempt - previous : attempt + 1
    previous = attempt
    return number
  })
}
