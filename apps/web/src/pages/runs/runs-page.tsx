import type { QueryOf } from '@celeriac/client'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages } from '../../api/queries.ts'
import { BulkActions } from '../../bulk/bulk-actions.tsx'
import { CompareButton } from '../../run/compare/compare-button.tsx'
import { useRunSelection } from '../../run/run-selection.ts'
import { RunTable } from '../../run/run-table.tsx'
import { Loaded, More } from '../../ui/loaded.tsx'
import { Page } from '../../ui/page.tsx'
import { RunFilters, useRunFilters } from './run-filters.tsx'
import { useTeam } from '../../app/teams.tsx'

export function RunsPage() {
  const { t } = useTranslation('runs')
  const filters = useRunFilters()
  const query = { ...filters.query, parent: filters.parent, counts: true }
  const runs = usePages(requests.listRuns({ ...query, team: useTeam() } as QueryOf<'listRuns'>), {
    everyMs: 5_000,
  })
  const selection = useRunSelection(runs.items)
  return (
    <Page
      title={t('title')}
      actions={
        <>
          {selection.keys.size > 0 && <BulkActions runs={selection.runs} onDone={selection.clear} />}
          <CompareButton runs={selection.runs} />
        </>
      }
    >
      <RunFilters filters={filters} />
      <Loaded from={runs}>
        {() => (
          <RunTable
            label={t('title')}
            runs={runs.items}
            empty={t(filters.isEmpty ? 'list.none' : 'list.noneSuch')}
            selection={selection}
          />
        )}
      </Loaded>
      <More of={runs} />
    </Page>
  )
}
