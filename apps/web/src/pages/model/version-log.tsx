import type { ModelView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { readableText } from '../../run/log/log-lines.ts'
import { Fault, Note } from '../../ui/fault.tsx'
import { Stack } from '../../ui/page.tsx'
import styles from './model.module.css'

export function VersionLog({ model: { name, version } }: { readonly model: ModelView }) {
  const { t } = useTranslation('models')
  const whyNot = useWhyNot('editor')
  const log = useRead(requests.getModelLogs(name, version), { everyMs: 5_000, isOff: whyNot !== null })
  if (whyNot !== null) return <Note>{whyNot}</Note>
  if (log.data === undefined || log.isPlaceholderData)
    return <Fault error={log.error} onRetry={() => void log.refetch()} />
  const { workers, lines } = log.data
  const loaded = workers.filter(({ state }) => state === 'loaded').length
  return (
    <Stack>
      <p>{t('versionLog.about', { loaded, workers: workers.length })}</p>
      {lines.length === 0 ? (
        <Note>{t('versionLog.empty')}</Note>
      ) : (
        <pre className={styles['log']} tabIndex={0} aria-label={t('versionLog.title')}>
          {lines
            .map(
              ({ at, worker, text }) =>
                `${at} ${readableText(worker)} ${text.split('\n').map(readableText).join('\n')}`,
            )
            .join('\n')}
        </pre>
      )}
    </Stack>
  )
}
