import type { ListedDagView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { Play } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { useMay } from '../../api/session.ts'
import { useStartRun } from '../../run/start/use-start-run.tsx'
import { IconButton } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { State } from '../../ui/state.tsx'
import { Table } from '../../ui/table.tsx'

export function DagList({ dags }: { readonly dags: readonly ListedDagView[] }) {
  const { t } = useTranslation(['runs', 'common'])
  const mayRun = useMay('editor')
  const run = useStartRun()
  return (
    <>
      <Fault error={run.error} />
      {run.dialog}
      <Table
        label={t('home.ownDags')}
        rows={dags}
        keyOf={({ id }) => id}
        columns={[
          {
            title: t('common:column.name'),
            cell: ({ name }) => (
              <Link to="/dags/$dag" params={{ dag: name }}>
                {name}
              </Link>
            ),
          },
          {
            title: t('home.lastRun'),
            cell: ({ last_run: last }) =>
              last !== null && last !== undefined ? (
                <Link to="/runs/$run" params={{ run: last.id }}>
                  <State state={last.state} />
                </Link>
              ) : (
                '–'
              ),
          },
          { title: '', cell: ({ last_run: last }) => <When at={last?.created_at} otherwise="" /> },
          {
            title: '',
            width: '48px',
            cell: ({ id, name }) => (
              <IconButton
                icon={Play}
                label={t('home.run', { name })}
                isDisabled={!mayRun || run.isPending}
                onPress={() => run.start({ dag: id, version: null })}
              />
            ),
          },
        ]}
      />
    </>
  )
}
