import type { RunView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { warningText } from '../text/server-text.ts'
import { Note } from '../ui/fault.tsx'
import { findUpstreamWarning } from './run-changes.ts'

export function UpstreamWarning({ run, failed }: { readonly run: RunView; readonly failed: string }) {
  const { t } = useTranslation()
  const found = findUpstreamWarning(run, failed)
  if (found === undefined) return null
  return (
    <Note tone="warn">{t('upstreamWarning', { operator: found.id, text: warningText(found.warning) })}</Note>
  )
}
