import type { MissingIntervalsView } from '@celeriac/contracts/http'
import { CalendarOff, CalendarPlus } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Card, Row, Stack } from '../../ui/page.tsx'

const maxNamed = 3

export function Intervals({ intervals }: Pick<MissingIntervalsView, 'intervals'>) {
  const { instant } = useFormats()
  const named = intervals.slice(0, maxNamed).map(({ start, end }) => `${instant(start)} – ${instant(end)}`)
  return [...named, ...(intervals.length > maxNamed ? ['…'] : [])].join('; ')
}

/** The time that a schedule has not covered, with the backfill that fills it. Lists of schedules do not have it. */
export function MissingIntervals({ name }: { readonly name: string }) {
  const { t } = useTranslation('schedules')
  const missing = useRead(requests.getSchedule(name), { everyMs: 5_000 }).data?.missing
  if (missing === undefined) return null
  const { dag, ...body } = missing.backfill
  return (
    <Card title={t('missing.title')}>
      <Stack>
        <p>
          <Intervals intervals={missing.intervals} />
        </p>
        <Row>
          <ActButton
            icon={CalendarPlus}
            label={t('missing.fill')}
            title={t('missing.fillName', { name })}
            meaning={t('missing.fillMeaning', { count: missing.count })}
            act={() => api.backfillDag(dag, body)}
            changes="schedules"
          />
          <ActButton
            icon={CalendarOff}
            label={t('missing.dismiss')}
            title={t('missing.dismissName', { name })}
            meaning={t('missing.dismissMeaning')}
            act={() => api.dismissMissingIntervals(name)}
            changes="schedules"
          />
        </Row>
      </Stack>
    </Card>
  )
}
