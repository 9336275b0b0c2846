import type { WorkbookPreviewView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { Table } from '../ui/table.tsx'
import { Tabs } from '../ui/tabs.tsx'
import styles from './upload.module.css'

interface SheetChoiceProps {
  readonly sheets: WorkbookPreviewView['sheets']
  readonly chosen: string
  readonly onChange: (sheet: string) => void
}

/** Shows a tab for each sheet. The open one is uploaded. */
export function SheetChoice({ sheets, chosen, onChange }: SheetChoiceProps) {
  const { t } = useTranslation('data')
  const tabs = sheets
    .filter(({ name, is_visible: isVisible }) => isVisible || name === chosen)
    .map(({ name, rows }) => ({
      id: name,
      title: name,
      content: () => (
        <Table
          label={name}
          rows={rows}
          empty={t('upload.emptySheet')}
          columns={(rows.at(-1) ?? []).map((_, at) => ({
            title: (at < 26 ? '' : 'A') + String.fromCodePoint(65 + (at % 26)),
            cell: (row: readonly string[]) => row[at],
          }))}
        />
      ),
    }))
  return (
    <div className={styles['sheets']}>
      <Tabs label={t('reading.option.sheet')} value={chosen} onChange={onChange} tabs={tabs} />
    </div>
  )
}
