import type { QueryOf } from '@celeriac/client'
import { useNavigate } from '@tanstack/react-router'
import { GitCompareArrows } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages } from '../../api/queries.ts'
import { RunTable } from '../../run/run-table.tsx'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Page } from '../../ui/page.tsx'
import { RunFilters, useRunFilters } from './run-filters.tsx'

const mostCompared = 10

export function RunsPage() {
  const { t } = useTranslation(['runs', 'common'])
  const navigate = useNavigate()
  const filters = useRunFilters()
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set())
  const runs = usePages(requests.listRuns({ ...filters.query, counts: true } as QueryOf<'listRuns'>), {
    everyMs: 5_000,
  })
  const choose = (id: string, isChosen: boolean): void => {
    const next = new Set(chosen)
    if (isChosen) next.add(id)
    else next.delete(id)
    setChosen(next)
  }
  const whyNot = chosen.size < 2 || chosen.size > mostCompared ? t('list.howMany') : null
  return (
    <Page
      title={t('title')}
      actions={
        <Button
          icon={GitCompareArrows}
          look={whyNot === null ? 'main' : 'plain'}
          whyNot={whyNot}
          onPress={() => void navigate({ to: '/compare', search: { runs: [...chosen].join('.') } as never })}
        >
          {chosen.size === 0 ? t('list.compare') : t('list.compareSome', { count: chosen.size })}
        </Button>
      }
    >
      <RunFilters filters={filters} />
      <Fault error={runs.error} onRetry={() => void runs.refetch()} />
      {runs.data === undefined ? (
        runs.error === null && <p role="status">{t('common:loading')}</p>
      ) : (
        <RunTable
          label={t('title')}
          runs={runs.items}
          empty={t(filters.isEmpty ? 'list.none' : 'list.noneSuch')}
          chosen={chosen}
          choose={choose}
        />
      )}
      {runs.hasNextPage && (
        <Button isDisabled={runs.isFetchingNextPage} onPress={() => void runs.fetchNextPage()}>
          {t('common:action.more')}
        </Button>
      )}
    </Page>
  )
}
