import type { WorkerDetailsView, WorkerView } from '@celeriac/contracts/http'
import { Plus, X } from 'lucide-react'
import type { ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { Small } from '../../ui/tag.tsx'
import { Button, IconButton } from '../../ui/button.tsx'
import { useFormats, When } from '../../ui/format.tsx'
import { Card, Facts, Grid, Stack, StatTiles } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import type { CommandDraft } from '../workers/command-form.ts'
import { listSharedQueues, QueueLink } from '../workers/fleet-parts.tsx'
import styles from '../workers/workers.module.css'
import { HeldTasks } from './held-tasks.tsx'

/** Opens the dialog of remote control with a command filled in. */
export interface Control {
  readonly whyNot: string | null
  readonly open: (draft: CommandDraft) => void
}

type OverviewProps = WorkerDetailsView & { readonly worker: WorkerView; readonly control: Control }

export function WorkerOverview({ worker, stats, active, reserved, scheduled, control }: OverviewProps) {
  const { t } = useTranslation('fleet')
  const { number } = useFormats()
  const show = (count: number | null | undefined): string => (typeof count === 'number' ? number(count) : '–')
  const used = worker.alive ? (active?.total ?? worker.active) : null
  return (
    <Stack>
      <StatTiles
        stats={[
          {
            name: t('column.slots'),
            value: `${show(used)} / ${show(stats?.pool_size ?? worker.concurrency)}`,
          },
          { name: t('held.reserved'), value: show(reserved?.total) },
          { name: t('held.scheduled'), value: show(scheduled?.total) },
          { name: t('workers.processed'), value: show(worker.processed) },
        ]}
      />
      {active !== null && <HeldTasks kind="active" {...active} />}
      <Grid>
        <Queues worker={worker} control={control} />
        <Process worker={worker} stats={stats} />
      </Grid>
      {reserved !== null && reserved.total > 0 && <HeldTasks kind="reserved" {...reserved} />}
      {scheduled !== null && scheduled.total > 0 && <HeldTasks kind="scheduled" {...scheduled} />}
    </Stack>
  )
}

function Queues({ worker, control: { whyNot, open } }: Pick<OverviewProps, 'worker' | 'control'>) {
  const { t } = useTranslation('fleet')
  const { number } = useFormats()
  const depths = useRead(requests.listQueues({ worker_limit: 0 }), { everyMs: 5_000 }).data?.items
  const rows = listSharedQueues(worker).map((queue) => ({
    queue,
    depth: depths?.find((each) => each.queue === queue && each.broker === worker.broker),
  }))
  return (
    <Card
      title={t('queues.title')}
      actions={
        <Button icon={Plus} whyNot={whyNot} onPress={() => open({ method: 'add_consumer' })}>
          {t('commands.add_consumer.name')}
        </Button>
      }
    >
      <Table
        label={t('queues.title')}
        rows={rows}
        keyOf={({ queue }) => queue}
        empty={t('worker.noQueues')}
        columns={[
          {
            title: t('column.queue'),
            cell: ({ queue }) => (
              <span className={styles['links']}>
                <QueueLink queue={queue} />
              </span>
            ),
          },
          {
            title: t('column.waiting'),
            align: 'end',
            cell: ({ depth }) => (depth ? number(depth.messages) : '–'),
          },
          {
            title: <span className="unseen">{t('column.actions')}</span>,
            align: 'end',
            width: '1%',
            cell: ({ queue, depth }) =>
              (depth?.use ?? 'tasks') === 'tasks' && (
                <IconButton
                  icon={X}
                  label={t('worker.cancelQueue', { queue })}
                  whyNot={whyNot}
                  onPress={() => open({ method: 'cancel_consumer', queue })}
                />
              ),
          },
        ]}
      />
    </Card>
  )
}

function Process({ worker, stats }: Pick<OverviewProps, 'worker' | 'stats'>) {
  const { t } = useTranslation('fleet')
  const { number, bytes, duration } = useFormats()
  const { offer, connections = [] } = worker
  const format = (value: number | null | undefined, write: (value: number) => string): string | null =>
    typeof value === 'number' ? write(value) : null
  const describeFree = (amount: 'milli_cpu' | 'memory_mib' | 'gpu', write: (value: number) => string) =>
    offer?.capacity && offer.free && offer.capacity[amount] > 0
      ? t('process.free', { free: write(offer.free[amount]), total: write(offer.capacity[amount]) })
      : null
  const facts = {
    software: worker.software,
    broker: worker.broker === 'tasks' ? t('broker.tasks') : null,
    pid: worker.pid,
    seen: <When at={worker.last_seen_at} />,
    uptime: format(stats?.uptime_s, (seconds) => duration(seconds * 1_000)),
    pool: stats?.pool,
    autoscale: stats?.autoscale && `${stats.autoscale.min} – ${stats.autoscale.max}`,
    prefetch: format(stats?.prefetch, number),
    cpuTime: format(stats?.cpu_s, (seconds) => duration(seconds * 1_000)),
    peakMemory: format(stats?.max_rss_kib, (kib) => bytes(kib * 1_024)),
    host: offer?.host,
    zone: offer?.zone,
    cpus: describeFree('milli_cpu', (milli) => number(milli / 1_000)),
    memory: describeFree('memory_mib', (mib) => bytes(mib * 1_048_576)),
    gpus: describeFree('gpu', number),
    labels: Object.entries(offer?.labels ?? {})
      .map(([key, value]) => `${key}=${value}`)
      .join(', '),
    connections: connections.map(({ name, kind }) => `${name} (${kind})`).join(', '),
  } satisfies Record<string, ReactNode>
  const known = (Object.keys(facts) as (keyof typeof facts)[]).filter((key) => (facts[key] ?? '') !== '')
  return (
    <Card title={t('process.title')}>
      <Facts facts={known.map((key) => [t(`process.${key}`), facts[key]])} />
      {stats !== null && <Small>{t('process.hint')}</Small>}
    </Card>
  )
}
