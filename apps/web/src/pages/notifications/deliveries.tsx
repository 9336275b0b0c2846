import type { NotificationView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { RotateCw } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useChange, usePages } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { Tag } from '../../ui/tag.tsx'
import { Button, IconButton } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { Select, TextField } from '../../ui/fields.tsx'
import { When } from '../../ui/format.tsx'
import { Loaded, More } from '../../ui/loaded.tsx'
import { FilterBar, Stack } from '../../ui/page.tsx'
import { Table, type Column } from '../../ui/table.tsx'
import styles from './notifications.module.css'

const states = ['failed', 'pending', 'delivered'] as const
const tones = { failed: 'bad', pending: 'warn', delivered: 'good' } as const
const runIdPattern = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i

export function Deliveries() {
  const { t } = useTranslation(['operations', 'common'])
  const whyNot = useWhyNot('admin')
  const [given, setState] = useSearchState<string>('state', '')
  const [run, setRun] = useSearchState<string>('run', '')
  const [runText, setRunText] = useState(run)
  const state = states.find((each) => each === given)
  const query = { limit: 50, state, run_id: runIdPattern.test(run) ? run : undefined }
  const pages = usePages(requests.listNotifications(query), { everyMs: 5_000 })
  const [keys, setKeys] = useState<ReadonlySet<string>>(new Set())
  const [resending, setResending] = useState<readonly NotificationView[] | null>(null)
  const selected = pages.items.filter(({ id }) => keys.has(id))
  const nameOf = ({ event, dag, target }: NotificationView): string =>
    t('deliveries.name', { event: t(`event.${event}`), dag, target })
  const columns: Column<NotificationView>[] = [
    {
      title: t('common:column.state'),
      width: '1%',
      isOptional: true,
      cell: (row) => <Tag tone={tones[row.state]}>{t(`deliveries.${row.state}`)}</Tag>,
    },
    {
      title: t('deliveries.about'),
      cell: ({ run_id: id, dag, event }) => (
        <>
          <Link to="/runs/$run" params={{ run: id }}>
            {dag}
          </Link>{' '}
          <span className="hint">{t(`event.${event}`)}</span>
        </>
      ),
    },
    { title: t('deliveries.target'), cell: ({ target }) => target },
    { title: t('common:column.created'), cell: ({ created_at: at }) => <When at={at} />, isOptional: true },
    { title: t('deliveries.attempts'), cell: ({ attempts }) => attempts, align: 'end', isOptional: true },
    { title: t('deliveries.outcome'), cell: (row) => <Outcome notification={row} />, width: '34%' },
    {
      title: <span className="unseen">{t('common:column.actions')}</span>,
      width: '1%',
      isOptional: true,
      cell: (row) => (
        <IconButton
          icon={RotateCw}
          label={t('deliveries.resendOne', { name: nameOf(row) })}
          whyNot={whyNot}
          onPress={() => setResending([row])}
        />
      ),
    },
  ]
  return (
    <Stack>
      <FilterBar label={t('deliveries.filters')}>
        <Select
          label={t('common:column.state')}
          value={state ?? ''}
          choices={[
            { value: '', label: t('deliveries.all') },
            ...states.map((value) => ({ value, label: t(`deliveries.${value}`) })),
          ]}
          onChange={setState}
        />
        <TextField
          type="search"
          label={t('deliveries.run')}
          value={runText}
          onChange={(text) => {
            setRunText(text)
            setRun(text.trim())
          }}
        />
        <Button
          icon={RotateCw}
          whyNot={whyNot ?? (selected.length === 0 ? t('deliveries.selectFirst') : null)}
          onPress={() => setResending(selected)}
        >
          {selected.length === 0
            ? t('deliveries.resend')
            : t('deliveries.resendCount', { count: selected.length })}
        </Button>
      </FilterBar>
      {run !== '' && query.run_id === undefined && <Note tone="warn">{t('deliveries.noRunId')}</Note>}
      <Loaded from={pages}>
        {() => (
          <Table
            label={t('deliveries.title')}
            rows={pages.items}
            keyOf={({ id }) => id}
            columns={columns}
            selection={{ keys, onChange: setKeys, nameOf }}
            empty={t(
              state === undefined && query.run_id === undefined ? 'deliveries.none' : 'deliveries.noMatch',
            )}
          />
        )}
      </Loaded>
      <More of={pages} isCompact />
      {resending !== null && (
        <ResendDialog
          notifications={resending}
          onSent={() => setKeys(new Set())}
          onClose={() => setResending(null)}
        />
      )}
    </Stack>
  )
}

function Outcome({ notification }: { readonly notification: NotificationView }) {
  const { t } = useTranslation('operations')
  const { state, error, next_attempt_at: next, finished_at: finished } = notification
  return (
    <div className={styles['outcome']}>
      {state !== 'delivered' && error !== null && <div>{error}</div>}
      <span className="hint">
        {t(`deliveries.at.${state}`)} <When at={next ?? finished} />
      </span>
    </div>
  )
}

interface ResendDialogProps {
  readonly notifications: readonly NotificationView[]
  readonly onSent: () => void
  readonly onClose: () => void
}

function ResendDialog({ notifications, onSent, onClose }: ResendDialogProps) {
  const { t } = useTranslation('operations')
  const [left, setLeft] = useState(notifications)
  const [sent, setSent] = useState(0)
  const resend = useChange(async () => {
    const failures: { notification: NotificationView; error: unknown }[] = []
    for (const notification of left)
      await api.resendNotification(notification.id).then(
        () => setSent((count) => count + 1),
        (error: unknown) => failures.push({ notification, error }),
      )
    // A second press tries only those that failed.
    setLeft(failures.map(({ notification }) => notification))
    return failures
  }, 'notifications')
  const submit = (): void =>
    resend.mutate(undefined, {
      onSuccess(failures) {
        if (failures.length > 0) return
        onSent()
        onClose()
      },
    })
  const delivered = left.filter(({ state }) => state === 'delivered').length
  return (
    <Dialog
      title={t('deliveries.resendTitle', { count: notifications.length })}
      onClose={onClose}
      confirm={{ children: t('deliveries.resend'), isDisabled: resend.isPending, onPress: submit }}
    >
      <Stack>
        <p>{t('deliveries.resendMeaning')}</p>
        {delivered > 0 && <Note tone="warn">{t('deliveries.again', { count: delivered })}</Note>}
        {!resend.isIdle && <Note>{t('deliveries.queued', { sent, all: notifications.length })}</Note>}
        <Fault error={resend.data?.[0]?.error} />
      </Stack>
    </Dialog>
  )
}
