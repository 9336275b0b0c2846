import { Fullscreen } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useSearchState } from '../app/search.ts'
import { isRowNumber } from '../training/training.ts'
import { IconButton } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Tabs, type TabsProps } from '../ui/tabs.tsx'
import type { Condition } from './cells.ts'
import { DownloadMenu, DownloadProgress, useDownload } from './download.tsx'
import { Chips, FilterButton } from './filters.tsx'
import { QuickChart } from './quick-chart.tsx'
import { RowGrid } from './row-grid.tsx'
import type { TableSource } from './table-source.ts'
import { useTableRows } from './use-table-rows.ts'
import styles from './viewer.module.css'

export interface TableViewerProps {
  readonly source: TableSource
  /** The part of the address that holds the chosen tab. */
  readonly tabKey?: string
  /** Tabs after the rows and the chart. The filters do not apply to them. */
  readonly moreTabs?: TabsProps<string>['tabs']
}

/** Pages, sorts, filters, charts and downloads any table. Another table starts without the choices made for this one. */
export const TableViewer = (props: TableViewerProps) => <Viewer key={props.source.key} {...props} />

function Viewer({ source, tabKey = 'part', moreTabs = [] }: TableViewerProps) {
  const { t } = useTranslation('table')
  const { columns } = source
  const [asked, setTab] = useSearchState<string>(tabKey, 'rows')
  const tab = asked === 'chart' || moreTabs.some(({ id }) => id === asked) ? asked : 'rows'
  const [isExpanded, setExpanded] = useState(false)
  const [axes, setAxes] = useState({
    x: (columns.find(({ name }) => !isRowNumber(name)) ?? columns[0])?.name ?? '',
    y: '',
  })
  const rows = useTableRows(source)
  const download = useDownload(source, rows)
  const addFilter = (filter: Condition): void => {
    rows.change({ filters: [...rows.filters, filter] })
    if (tab !== 'chart') setTab('rows')
  }
  const listTabs = (isFull: boolean): TabsProps<string>['tabs'] => [
    {
      id: 'rows',
      title: t('rows'),
      content: () => (
        <>
          <Chips rows={rows} />
          <RowGrid source={source} rows={rows} />
        </>
      ),
    },
    {
      id: 'chart',
      title: t('chart.tab'),
      content: () => (
        <>
          <Chips rows={rows} />
          <QuickChart
            source={source}
            filter={rows.selection.filter}
            axes={axes}
            onChange={setAxes}
            height={isFull ? Math.max(320, window.innerHeight - 310) : 320}
          />
        </>
      ),
    },
    ...moreTabs,
  ]
  const render = (isFull: boolean) => (
    <section className={styles['viewer']} data-full={isFull || undefined} tabIndex={-1}>
      <div className={styles['tools']}>
        <FilterButton columns={columns} onAdd={addFilter} />
        <DownloadMenu download={download} rows={rows} />
        {!isFull && <IconButton icon={Fullscreen} label={t('expand')} onPress={() => setExpanded(true)} />}
      </div>
      {isFull === isExpanded && (
        <Tabs
          label={t('views')}
          value={tab}
          onChange={setTab}
          tabs={listTabs(isFull).map((each) => ({
            ...each,
            content: () => (
              <div className={styles['part']}>
                <DownloadProgress download={download} />
                {each.content()}
              </div>
            ),
          }))}
        />
      )}
    </section>
  )
  return (
    <>
      {render(false)}
      {isExpanded && (
        <Dialog title={source.name} size="full" onClose={() => setExpanded(false)}>
          {render(true)}
        </Dialog>
      )}
    </>
  )
}
