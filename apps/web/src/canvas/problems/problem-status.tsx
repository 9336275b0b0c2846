import { useTranslation } from 'react-i18next'
import { usePreviewState } from '../../preview/preview-state.ts'
import { useUncheckedText } from '../../preview/reason-text.ts'
import { useProblems } from './problem-counts.ts'

/** The text of the problems bar. It says "No problems" only after the check with data. */
export function ProblemsStatus() {
  const { t } = useTranslation(['preview', 'editor', 'canvas'])
  const uncheckedText = useUncheckedText()
  const all = useProblems()
  const problems = all.filter(({ isPending }) => isPending !== true)
  const pending = all.length - problems.length
  const status = usePreviewState((state) => state.status)
  const previewed = usePreviewState((state) => state.previewed)
  const errors = problems.filter(({ severity }) => severity === 'error').length
  const skipped = [...previewed.values()].filter(({ view }) => view.state === 'skipped').length
  const isSettled = status.kind === 'done' || status.kind === 'empty'
  const parts = [
    pending > 0 && t('editor:problems.pending', { total: pending }),
    problems.length > 0 &&
      errors === 0 &&
      t(problems.length === 1 ? 'canvas:warning' : 'canvas:warnings', { total: problems.length }),
    errors > 0 && t('editor:problems.count', { errors, warnings: problems.length - errors }),
    all.length === 0 && isSettled && t('editor:problems.none'),
    status.kind === 'pending' && errors + pending === 0 && t('pending'),
    status.kind === 'unchecked' && errors + pending === 0 && uncheckedText(status),
    status.kind === 'done' &&
      errors === 0 &&
      skipped > 0 &&
      t('skippedCount', { skipped, all: previewed.size }),
  ]
  return <span aria-live="polite">{parts.filter(Boolean).join(' · ')}</span>
}
