import { useQuery } from '@tanstack/react-query'
import { useTranslation } from 'react-i18next'
import type { DagDocument } from '../../document/document.ts'
import { useFormats } from '../../ui/format.tsx'
import { readTimes } from './document-schedule.ts'
import { DueTimes } from './due-times.tsx'
import { whenText } from './schedule-times.ts'
import styles from './schedules.module.css'

/** When a document's schedule would fire. Shows nothing unless it has times. */
export function NextTimes({ document }: { readonly document: DagDocument }) {
  const { t } = useTranslation('schedules')
  const { zone } = useFormats()
  const when = readTimes(document)
  // The server is not asked for the times of a half-typed expression.
  const { data: fault, isPending } = useQuery({
    queryKey: ['times fault', when],
    enabled: when !== null,
    async queryFn() {
      await import('../../workers/without-eval.ts')
      return (await import('./check-times.ts')).findTimesFault(when)
    },
  })
  if (when === null || isPending) return null
  if (fault != null) return <p className={styles['fault']}>{fault}</p>
  return (
    <div>
      <p className="hint">{t('nextOf', { when: whenText(when), zone })}</p>
      <DueTimes when={when} />
    </div>
  )
}
