import type { ScheduleView } from '@celeriac/contracts/http'
import { CalendarPlus, Pause, Pencil, Play, Trash2, Zap } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useChange, usePages } from '../../api/queries.ts'
import { useMay } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { ActButton } from '../../learn/act-button.tsx'
import { Button, IconButton } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { Page, Row } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { ScheduleDetails } from './schedule-details.tsx'
import { ScheduleDialog } from './schedule-dialog.tsx'
import { ScheduleWhen } from './schedule-events.tsx'
import { sourcesOf, targetText } from './schedule-times.ts'
import styles from './schedules.module.css'

export function SchedulesPage() {
  const { t } = useTranslation('schedules')
  const { t: common } = useTranslation()
  const schedules = usePages(requests.listSchedules({ limit: 100 }), { everyMs: 10_000 })
  const [chosen, choose] = useSearchState<string>('schedule', '')
  const [edited, edit] = useState<ScheduleView | 'new' | null>(null)
  const mayEdit = useMay('editor')
  const whyNot = mayEdit ? null : common('needsRole', { role: 'editor' })
  const enable = useChange(
    ({ name, enabled }: ScheduleView) => api.patchSchedule(name, { enabled: !enabled }),
    'schedules',
  )
  const shown = schedules.items.find(({ name }) => name === chosen)
  return (
    <Page
      title={t('title')}
      actions={
        <Button look="main" icon={CalendarPlus} whyNot={whyNot} onPress={() => edit('new')}>
          {t('new')}
        </Button>
      }
    >
      <Fault error={schedules.error ?? enable.error} />
      <Table
        label={t('title')}
        rows={schedules.items}
        keyOf={({ name }) => name}
        isSelected={({ name }) => name === chosen}
        empty={schedules.isPending ? common('loading') : t('empty')}
        columns={[
          {
            title: common('column.name'),
            cell: ({ name }) => (
              <Button
                look="quiet"
                aria-expanded={name === chosen}
                onPress={() => choose(name === chosen ? '' : name)}
              >
                {name}
              </Button>
            ),
          },
          { title: t('when'), cell: ({ when }) => <ScheduleWhen when={when} /> },
          { title: t('starts'), cell: targetText },
          {
            title: t('nextDue'),
            cell: ({ enabled, next_due_at: due, when, end_at: end, waits_for: waits }) =>
              enabled ? (
                <>
                  <When
                    at={due}
                    otherwise={t(
                      sourcesOf(when) !== null && (end === null || Date.parse(end) > schedules.dataUpdatedAt)
                        ? 'onEvents'
                        : 'ended',
                    )}
                  />
                  {(waits?.previous?.held ?? 0) > 0 && <p className="hint">{t('isHeld')}</p>}
                </>
              ) : (
                <span className="muted">{t('disabled')}</span>
              ),
          },
          {
            title: t('lastDue'),
            cell: ({ last_due_at: due, failure }) => (
              <>
                <When at={due} />
                {failure && (
                  <p className={styles['fault']}>{t('lastFailed', { message: failure.message })}</p>
                )}
              </>
            ),
          },
          {
            title: common('column.actions'),
            cell: (schedule) => (
              <Row>
                <ActButton
                  isShort
                  icon={Zap}
                  label={t('fire')}
                  title={t('fireName', { name: schedule.name })}
                  meaning={t('fireMeaning', { target: targetText(schedule) })}
                  act={() => api.triggerSchedule(schedule.name)}
                  changes="schedules"
                />
                <IconButton
                  icon={schedule.enabled ? Pause : Play}
                  label={t(schedule.enabled ? 'disable' : 'enable', { name: schedule.name })}
                  isDisabled={!mayEdit}
                  onPress={() => enable.mutate(schedule)}
                />
                <IconButton
                  icon={Pencil}
                  label={
                    schedule.origin === 'document'
                      ? t('ofDocument')
                      : `${common('action.edit')}: ${schedule.name}`
                  }
                  isDisabled={!mayEdit || schedule.origin === 'document' || 'task' in schedule.target}
                  onPress={() => edit(schedule)}
                />
                <ActButton
                  isShort
                  isDangerous
                  icon={Trash2}
                  label={common('action.delete')}
                  title={t('remove', { name: schedule.name })}
                  meaning={t('removeMeaning')}
                  whyNot={schedule.origin === 'document' ? t('ofDocument') : null}
                  act={() => api.deleteSchedule(schedule.name)}
                  changes="schedules"
                />
              </Row>
            ),
          },
        ]}
      />
      {shown !== undefined && <ScheduleDetails schedule={shown} />}
      {edited !== null && (
        <ScheduleDialog schedule={edited === 'new' ? null : edited} onClose={() => edit(null)} />
      )}
    </Page>
  )
}
