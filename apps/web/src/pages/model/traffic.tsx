import { useTranslation } from 'react-i18next'
import { useFormats } from '../../ui/format.tsx'
import { Card } from '../../ui/page.tsx'
import { SetTraffic, type TrafficProps } from './set-traffic.tsx'
import styles from './model.module.css'

/** Who answers requests that name no version. */
export function Traffic({ route, versions }: TrafficProps) {
  const { t } = useTranslation('models')
  const { percent } = useFormats()
  const { primary, canary, shadow } = route
  const parts = [
    ...(primary === null ? [] : [{ ...primary, kind: 'primary' as const }]),
    ...(canary === null ? [] : [{ ...canary, kind: 'canary' as const }]),
  ].filter(({ percent: share }) => share > 0)
  return (
    <Card title={t('traffic.title')} actions={<SetTraffic route={route} versions={versions} />}>
      {parts.length === 0 ? (
        <p>{t('traffic.nobody')}</p>
      ) : (
        <div className={styles['traffic']}>
          {parts.map(({ kind, version, percent: share }) => (
            <div key={kind} data-kind={kind} style={{ flexGrow: share }}>
              {t(`traffic.${kind}`, { version, share: percent(share / 100) })}
            </div>
          ))}
        </div>
      )}
      {shadow !== null && (
        <p>{t('traffic.shadow', { version: shadow.version, share: percent(shadow.percent / 100) })}</p>
      )}
    </Card>
  )
}
