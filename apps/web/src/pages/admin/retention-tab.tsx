import { Trash2 } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { Note } from '../../ui/fault.tsx'
import { useFormats, When } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Card, Facts, Stack } from '../../ui/page.tsx'

const kinds = [
  'runs',
  'logs',
  'artifacts',
  'audit',
  'model_versions',
  'task_successes',
  'task_failures',
] as const
const dayS = 86_400

/** What is kept for how long, and what would go now. */
export function RetentionTab() {
  const { t } = useTranslation('admin')
  const { bytes, duration } = useFormats()
  const retention = useRead(requests.getRetention(), { everyMs: 5_000 })
  const preview = useRead(requests.previewRetention(), { isOff: retention.data?.is_running === true })
  return (
    <Stack>
      <Card title={t('retention.policy')}>
        <Loaded from={retention}>
          {({ policy, succeeded_at: done }) => (
            <Facts
              facts={[
                ...kinds.map((kind) => {
                  const seconds = policy[`${kind}_s`] ?? null
                  const kept =
                    seconds === null
                      ? t('retention.forever')
                      : seconds < dayS
                        ? duration(seconds * 1_000)
                        : t('tokens.days', { count: Number((seconds / dayS).toFixed(1)) })
                  return [t(`retention.kinds.${kind}`), kept] as const
                }),
                [t('retention.last'), <When key="last" at={done} />],
              ]}
            />
          )}
        </Loaded>
      </Card>
      <Card
        title={t('retention.now')}
        actions={
          <ActButton
            isDangerous
            role="admin"
            icon={Trash2}
            label={t('retention.start')}
            title={t('retention.start')}
            meaning={t('retention.meaning')}
            act={() => api.startRetention()}
            changes="retention"
          />
        }
      >
        {retention.data?.is_running === true && <Note>{t('retention.running')}</Note>}
        <Loaded from={preview}>
          {(found) => (
            <Facts
              facts={[
                [t('retention.kinds.runs'), found.runs],
                [t('retention.kinds.logs'), found.logs],
                [t('retention.kinds.artifacts'), found.artifacts],
                [t('retention.kinds.audit'), found.audit_entries],
                [t('retention.kinds.model_versions'), found.model_versions],
                [t('retention.kinds.task_results'), found.task_results],
                [t('retention.kinds.task_calls'), found.task_calls ?? 0],
                [t('retention.kinds.dag_versions'), found.dag_versions ?? 0],
                [t('retention.freed'), bytes(found.bytes)],
              ]}
            />
          )}
        </Loaded>
      </Card>
    </Stack>
  )
}
