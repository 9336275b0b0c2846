import type { CallReport } from '../ports/task-history-store.ts'

const pythonFrame = /^ +File ".*", line \d+, in \S+$/

/**
 * Hides the errors of a call that may repeat a secret of its arguments. Secrets are never stored, so only the scheduler that
 * read the arguments can mask them, and the error may reach another one.
 */
export function hideUnmaskedErrors<Report extends Pick<CallReport, 'source' | 'error' | 'secrets'>>(
  reports: readonly Report[],
): readonly Report[] {
  if (!reports.some(({ secrets }) => secrets === 'found')) return reports
  return reports.map((report) => {
    const { source, error, secrets } = report
    if (source !== 'event' || error === undefined || secrets === 'masked') return report
    const frames = error.traceback?.split('\n').filter((line) => pythonFrame.test(line))
    return { ...report, error: { type: error.type, message: '***', traceback: frames?.join('\n') || null } }
  })
}
