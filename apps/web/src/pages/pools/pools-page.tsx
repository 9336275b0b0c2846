import type { PoolView } from '@celeriac/contracts/http'
import { FileUp, Pause, Pencil, Play, Plus, Trash2 } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { Tag } from '../../ui/tag.tsx'
import { Button, IconButton } from '../../ui/button.tsx'
import { Note } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Page } from '../../ui/page.tsx'
import { Table, type Column } from '../../ui/table.tsx'
import { ImportDialog, isCount, PoolDialog } from './pool-dialogs.tsx'
import styles from './pools.module.css'
import { teamColumn } from '../../app/teams.tsx'

const total = ({ executors }: PoolView, field: 'running' | 'waiting'): number =>
  executors.reduce((sum, executor) => sum + executor[field], 0)

export function PoolsPage() {
  const { t } = useTranslation(['operations', 'common'])
  const { number } = useFormats()
  const pools = useRead(requests.listPools(), { everyMs: 3_000 })
  const whyNot = useWhyNot('admin')
  const [dialog, setDialog] = useState<PoolView | 'new' | 'import' | null>(null)
  const close = (): void => setDialog(null)
  const figure = (title: string, cell: Column<PoolView>['cell'], isOptional = true): Column<PoolView> => ({
    title,
    cell,
    align: 'end',
    isOptional,
  })
  const columns: Column<PoolView>[] = [
    {
      title: t('pools.pool'),
      cell: ({ name, max_running: limit, is_defined: isDefined }) => (
        <>
          <strong className={styles['name']}>{name}</strong>
          {limit === 0 && <Tag tone="warn">{t('pools.paused')}</Tag>}
          {!isDefined && <Tag>{t('pools.defaults')}</Tag>}
        </>
      ),
    },
    { title: t('pools.usage'), cell: (pool) => <Usage pool={pool} />, width: '22%', isOptional: true },
    figure(t('pools.running'), (pool) => (pools.data?.in_use ? number(total(pool, 'running')) : '–'), false),
    figure(t('pools.waiting'), (pool) => (pools.data?.in_use ? number(total(pool, 'waiting')) : '–'), false),
    figure(t('pools.weight'), ({ weight }) => number(weight)),
    figure(t('pools.minShare'), ({ min_share: slots }) => number(slots)),
    figure(t('pools.limit'), ({ max_running: limit }) => (limit === null ? t('common:none') : number(limit))),
    {
      title: t('pools.mode'),
      cell: ({ mode }) => <span className={styles['mode']}>{t(`pools.${mode}`)}</span>,
      isOptional: true,
    },
    {
      title: <span className="unseen">{t('common:column.actions')}</span>,
      width: '1%',
      cell: (pool) => <PoolActions pool={pool} onEdit={() => setDialog(pool)} />,
    },
  ]
  return (
    <Page
      title={t('common:nav.pools')}
      actions={
        <>
          <Button icon={FileUp} whyNot={whyNot} onPress={() => setDialog('import')}>
            {t('pools.import')}
          </Button>
          <Button icon={Plus} look="main" whyNot={whyNot} onPress={() => setDialog('new')}>
            {t('pools.new')}
          </Button>
        </>
      }
    >
      <p className="muted">{t('pools.intro')}</p>
      <Loaded from={pools}>
        {({ items, in_use: isInUse }) => (
          <>
            {!isInUse && <Note>{t('pools.notInUse')}</Note>}
            <Table
              label={t('common:nav.pools')}
              rows={items}
              keyOf={({ name }) => name}
              columns={columns.toSpliced(1, 0, ...teamColumn(items))}
            />
          </>
        )}
      </Loaded>
      {dialog === 'import' && <ImportDialog onClose={close} />}
      {dialog !== null && dialog !== 'import' && (
        <PoolDialog
          pool={dialog === 'new' ? null : dialog}
          others={pools.data?.items ?? []}
          onClose={close}
        />
      )}
    </Page>
  )
}

/** A bar for each executor: the slots that the pool uses, of all that the executor has. */
function Usage({ pool: { executors } }: { readonly pool: PoolView }) {
  const { t } = useTranslation('operations')
  const { number } = useFormats()
  if (executors.length === 0) return <span className="muted">–</span>
  return executors.map(({ executor, running, share, slots }) => (
    <div key={executor} className={styles['usage']}>
      <span className="hint">{t('pools.slots', { executor, running, slots, share: number(share, 3) })}</span>
      <div aria-hidden>
        <i style={{ width: `${Math.min(100, (100 * running) / Math.max(1, slots))}%` }} />
      </div>
    </div>
  ))
}

function PoolActions({ pool, onEdit }: { readonly pool: PoolView; readonly onEdit: () => void }) {
  const { t } = useTranslation(['operations', 'common'])
  const whyNot = useWhyNot('admin')
  const [limit, setLimit] = useState('')
  const { name, max_running: maxRunning } = pool
  const shared = { isShort: true, role: 'admin', changes: 'pools' } as const
  const isLimit = limit.trim() === '' || (isCount(limit) && Number(limit) > 0)
  return (
    <div className={styles['actions']}>
      {maxRunning === 0 ? (
        <ActButton
          {...shared}
          key="resume"
          icon={Play}
          label={t('pools.resume')}
          title={t('pools.resumeTitle', { name })}
          meaning={t('pools.resumeMeaning', { count: total(pool, 'waiting') })}
          isIncomplete={!isLimit}
          act={() => api.setPool(name, { max_running: limit.trim() === '' ? null : Number(limit) })}
        >
          <TextField
            label={t('pools.limit')}
            hint={t('pools.resumeHint')}
            value={limit}
            fault={isLimit ? null : t('pools.noLimit')}
            onChange={setLimit}
          />
        </ActButton>
      ) : (
        <ActButton
          {...shared}
          key="pause"
          icon={Pause}
          label={t('pools.pause')}
          title={t('pools.pauseTitle', { name })}
          meaning={t('pools.pauseMeaning')}
          // Pausing replaces the limit, so it is offered again for resuming.
          onOpen={() => setLimit(String(maxRunning ?? ''))}
          act={() => api.setPool(name, { max_running: 0 })}
        >
          {maxRunning !== null && <Note tone="warn">{t('pools.losesLimit', { limit: maxRunning })}</Note>}
        </ActButton>
      )}
      <IconButton icon={Pencil} label={t('pools.editTitle', { name })} whyNot={whyNot} onPress={onEdit} />
      <ActButton
        {...shared}
        isDangerous
        icon={Trash2}
        label={t('pools.remove')}
        title={t('pools.removeTitle', { name })}
        meaning={t('pools.removeMeaning', {
          running: total(pool, 'running'),
          waiting: total(pool, 'waiting'),
        })}
        whyNot={pool.is_defined ? null : t('pools.notDefined')}
        act={() => api.removePool(name)}
      />
    </div>
  )
}
