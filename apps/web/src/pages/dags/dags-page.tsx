import { Link, useNavigate } from '@tanstack/react-router'
import { FolderOpen, Play, Plus } from 'lucide-react'
import { useRef } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages } from '../../api/queries.ts'
import { nameOfCaller } from '../../app/account-menu.tsx'
import { useSession, useWhyNot } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { When } from '../../ui/format.tsx'
import { Page } from '../../ui/page.tsx'
import { State } from '../../ui/state.tsx'
import { Table } from '../../ui/table.tsx'
import { openAsNew } from '../../canvas/drafts.ts'
import { useStartRun } from '../../run/start/use-start-run.tsx'
import { More } from '../../ui/loaded.tsx'
import styles from './dags.module.css'

/** All DAGs by their newest version. */
export function DagsPage() {
  const { t } = useTranslation('dags')
  const { t: common } = useTranslation()
  const navigate = useNavigate()
  const whyNot = useWhyNot('editor')
  const caller = useSession().data?.caller
  const [search, setSearch] = useSearchState<string>('search', '')
  const dags = usePages(requests.listDags({ search: search.trim() }), { everyMs: 5_000 })
  const run = useStartRun()
  const file = useRef<HTMLInputElement>(null)
  const openFile = async (given: File): Promise<void> => {
    await openAsNew(caller === null || caller === undefined ? '' : nameOfCaller(caller), await given.text())
    await navigate({ to: '/dags/$dag', params: { dag: 'new' } })
  }
  return (
    <Page
      title={common('nav.dags')}
      actions={
        <>
          <input
            ref={file}
            type="file"
            accept=".yaml,.yml,.json,text/yaml"
            hidden
            aria-label={t('openFile')}
            onChange={({ target }) => {
              const [given] = target.files ?? []
              if (given !== undefined) void openFile(given)
            }}
          />
          <Button icon={FolderOpen} whyNot={whyNot} onPress={() => file.current?.click()}>
            {t('openFile')}
          </Button>
          <Button
            look="main"
            icon={Plus}
            whyNot={whyNot}
            onPress={() => void navigate({ to: '/dags/$dag', params: { dag: 'new' } })}
          >
            {t('new')}
          </Button>
        </>
      }
    >
      <div className={styles['search']}>
        <TextField label={t('search')} type="search" value={search} onChange={setSearch} />
      </div>
      <Fault error={run.error ?? dags.error} onRetry={() => void dags.refetch()} />
      {dags.data !== undefined && (
        <Table
          label={common('nav.dags')}
          rows={dags.items}
          keyOf={({ id }) => id}
          empty={search === '' ? t('empty') : t('nothing')}
          columns={[
            {
              title: common('column.name'),
              cell: ({ id, name }) => (
                <Link to="/dags/$dag" params={{ dag: id }} className={styles['name'] ?? ''}>
                  {name}
                </Link>
              ),
            },
            { title: common('column.version'), cell: ({ version }) => `v${version}`, width: '90px' },
            { title: t('saved'), cell: ({ created_at: at }) => <When at={at} />, width: '190px' },
            {
              title: t('lastRun'),
              width: '260px',
              cell: ({ last_run: last }) =>
                last === null || last === undefined ? (
                  '–'
                ) : (
                  <Link to="/runs/$run" params={{ run: last.id }} className={styles['run'] ?? ''}>
                    <State state={last.state} /> <When at={last.created_at} />
                  </Link>
                ),
            },
            {
              title: '',
              width: '110px',
              align: 'end',
              cell: (dag) => (
                <Button
                  icon={Play}
                  whyNot={whyNot}
                  isDisabled={run.isPending}
                  aria-label={t('runOne', { name: dag.name })}
                  onPress={() => run.start({ dag: dag.id, version: dag.version })}
                >
                  {common('action.run')}
                </Button>
              ),
            },
          ]}
        />
      )}
      <More of={dags} />
      {run.dialog}
    </Page>
  )
}
