import type { DeclaredScheduleView, ScheduleView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { CalendarPlus, CirclePause, CirclePlay, Pencil, Trash2, Zap } from 'lucide-react'
import { useEffect, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useChange, usePages, useRead } from '../../api/queries.ts'
import { useIsOtherTeam, useWhyNot, useWhyNotInTeam } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { Button, IconButton } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { useFormats, When } from '../../ui/format.tsx'
import { Loaded, More } from '../../ui/loaded.tsx'
import { Card, Page } from '../../ui/page.tsx'
import { Table, type Column } from '../../ui/table.tsx'
import { ScheduleDetails, ScheduleTarget } from './schedule-details.tsx'
import { ScheduleDialog } from './schedule-dialog.tsx'
import { NextDue, ScheduleWhen } from './schedule-events.tsx'
import { targetText } from './schedule-times.ts'
import styles from './schedules.module.css'
import { teamColumn, useTeam } from '../../app/teams.tsx'

export function SchedulesPage() {
  const { t } = useTranslation(['schedules', 'common'])
  const { zone } = useFormats()
  const whyNot = useWhyNot('editor')
  const schedules = usePages(requests.listSchedules({ team: useTeam(), limit: 200 }), { everyMs: 10_000 })
  const [chosen, choose] = useSearchState<string>('schedule', '')
  const [search, setSearch] = useSearchState<string>('search', '')
  // The page of a DAG links here to give it a schedule.
  const [forDag, setForDag] = useSearchState<string>('new', '')
  const [edited, edit] = useState<ScheduleView | 'new' | null>(null)
  const enable = useChange(
    ({ name, enabled }: ScheduleView) => api.patchSchedule(name, { enabled: !enabled }),
    'schedules',
  )
  const wanted = search.trim().toLowerCase()
  const { items, hasNextPage, fetchNextPage } = schedules
  const { declared = [] } = (schedules.data?.pages[0] ?? {}) as { declared?: DeclaredScheduleView[] }
  // The search is done here, so it needs all pages.
  useEffect(() => {
    if (wanted !== '' && hasNextPage) void fetchNextPage()
  }, [wanted, hasNextPage, fetchNextPage, items.length])
  const columns: readonly Column<ScheduleView>[] = [
    {
      title: t('common:column.name'),
      cell: ({ name, failure }) => (
        <>
          <Link
            to="."
            replace
            search={{ schedule: name, search: search || undefined }}
            className={styles['name'] ?? ''}
          >
            {name}
          </Link>
          {failure && <p className={styles['fault']}>{t('lastFailed', { message: failure.message })}</p>}
        </>
      ),
    },
    ...teamColumn(items),
    { title: t('starts'), isOptional: true, cell: (schedule) => <ScheduleTarget schedule={schedule} /> },
    { title: t('when'), isOptional: true, cell: ({ when }) => <ScheduleWhen when={when} /> },
    { title: t('nextDue'), cell: (schedule) => <NextDue schedule={schedule} /> },
    { title: t('lastDue'), isOptional: true, cell: ({ last_due_at: due }) => <When at={due} /> },
    {
      title: t('common:column.actions'),
      cell: (schedule) => (
        <Actions schedule={schedule} onEdit={edit} onSwitch={enable.isPending ? undefined : enable.mutate} />
      ),
    },
  ]
  return (
    <Page
      title={t('title')}
      actions={
        <Button look="main" icon={CalendarPlus} whyNot={whyNot} onPress={() => edit('new')}>
          {t('new')}
        </Button>
      }
    >
      <div className={styles['search']}>
        <TextField label={t('search')} type="search" value={search} onChange={setSearch} />
      </div>
      <Fault error={enable.error} />
      <Loaded from={schedules}>
        {() => (
          <Table
            isSteady
            label={t('title')}
            rows={items.filter((each) => `${each.name}\n${targetText(each)}`.toLowerCase().includes(wanted))}
            keyOf={({ name }) => name}
            isSelected={({ name }) => name === chosen}
            empty={schedules.error === null ? t(wanted === '' ? 'empty' : 'nothing') : undefined}
            columns={columns}
          />
        )}
      </Loaded>
      <More of={schedules} />
      {items.length > 0 && <p className="hint">{t('common:times', { zone })}</p>}
      <Declared schedules={declared.filter(({ task }) => task.toLowerCase().includes(wanted))} />
      {chosen !== '' && <Details key={chosen} name={chosen} onClose={() => choose('')} />}
      {(edited !== null || (forDag !== '' && whyNot === null)) && (
        <ScheduleDialog
          schedule={edited === 'new' ? null : edited}
          dag={forDag}
          onClose={() => {
            edit(null)
            setForDag('')
          }}
        />
      )}
    </Page>
  )
}

function Declared({ schedules }: { readonly schedules: readonly DeclaredScheduleView[] }) {
  const { t } = useTranslation('schedules')
  if (schedules.length === 0) return null
  const linkOf = ({ task }: DeclaredScheduleView) => (
    <Link to="/tasks" search={{ name: task }}>
      {task}
    </Link>
  )
  const columns: readonly Column<DeclaredScheduleView>[] = [
    { title: t('declared.task'), cell: linkOf },
    { title: t('when'), cell: ({ when }) => <code>{when}</code> },
  ]
  return (
    <Card title={t('declared.title')}>
      <Table
        label={t('declared.title')}
        rows={schedules}
        keyOf={({ task, when }) => task + when}
        columns={columns}
      />
      <p className="hint">{t('declared.hint')}</p>
    </Card>
  )
}

function Details({ name, onClose }: { readonly name: string; readonly onClose: () => void }) {
  const schedule = useRead(requests.getSchedule(name), { everyMs: 5_000 })
  return (
    <Dialog size="large" title={name} onClose={onClose}>
      <Loaded from={schedule}>{(data) => <ScheduleDetails schedule={data} />}</Loaded>
    </Dialog>
  )
}

interface ActionsProps {
  readonly schedule: ScheduleView
  readonly onEdit: (schedule: ScheduleView) => void
  readonly onSwitch: ((schedule: ScheduleView) => void) | undefined
}

function Actions({ schedule, onEdit, onSwitch }: ActionsProps) {
  const { t } = useTranslation(['schedules', 'common'])
  const whyNot = useWhyNotInTeam('editor', schedule.team)
  const { name, enabled, origin } = schedule
  const isOwned = origin === 'document' ? t('ofDocument') : null
  if (useIsOtherTeam(schedule.team)) return null
  return (
    <div className={styles['actions']}>
      <ActButton
        isShort
        icon={Zap}
        label={t('fire')}
        title={t('fireName', { name })}
        meaning={t('fireMeaning', { target: targetText(schedule) })}
        whyNot={whyNot}
        act={() => api.triggerSchedule(name)}
        changes="schedules"
      />
      <IconButton
        icon={enabled ? CirclePause : CirclePlay}
        label={t(enabled ? 'disable' : 'enable', { name })}
        whyNot={whyNot}
        // The second click of a double click would undo the first.
        onClick={({ detail }) => detail < 2 && whyNot === null && onSwitch?.(schedule)}
      />
      <IconButton
        icon={Pencil}
        label={t('edit', { name })}
        whyNot={whyNot ?? isOwned}
        onPress={() => onEdit(schedule)}
      />
      <ActButton
        isShort
        isDangerous
        icon={Trash2}
        label={t('common:action.delete')}
        title={t('remove', { name })}
        meaning={t('removeMeaning')}
        whyNot={whyNot ?? isOwned}
        act={() => api.deleteSchedule(name)}
        changes="schedules"
      />
    </div>
  )
}
