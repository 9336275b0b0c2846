import type { ExportFormat } from '@celeriac/contracts/http'
import { useMutation, useMutationState } from '@tanstack/react-query'
import { Download } from 'lucide-react'
import { Header, Menu, MenuItem, MenuSection, MenuTrigger, Popover } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { Button } from '../ui/button.tsx'
import { Fault } from '../ui/fault.tsx'
import { saveFile } from '../ui/link-button.tsx'
import { mostExcelRows, type RowSelection, type TableSource } from './table-source.ts'
import type { TableRows } from './use-table-rows.ts'
import styles from './viewer.module.css'

const formats = ['xlsx', 'spreadsheet', 'csv', 'parquet'] as const

interface Export {
  readonly query: RowSelection & { readonly format: ExportFormat }
  readonly stop: AbortController
}

/** Waits for the file, and lets the browser stream it to disk. A viewer that is reopened shows how it went. */
export function useDownload(source: TableSource, { selection }: TableRows) {
  const mutationKey = ['export', source.key]
  const latest = useMutationState({ filters: { mutationKey } }).at(-1)
  const asked = latest?.variables as Export | undefined
  const { mutate } = useMutation({
    mutationKey,
    mutationFn: async ({ query, stop }: Export) => saveFile(await source.prepareFile(query, stop.signal)),
  })
  return {
    isPending: latest?.status === 'pending',
    error: asked?.stop.signal.aborted === true ? null : latest?.error,
    start: (format: ExportFormat): void =>
      mutate({ query: { ...selection, format }, stop: new AbortController() }),
    retry: (): void => asked && mutate({ ...asked, stop: new AbortController() }),
    cancel: (): void => asked?.stop.abort(),
  }
}

interface DownloadProps {
  readonly download: ReturnType<typeof useDownload>
}

export function DownloadMenu({
  download,
  rows: { matching, filters },
}: DownloadProps & { readonly rows: TableRows }) {
  const { t } = useTranslation('table')
  const scope = t(filters.length === 0 ? 'download.whole' : 'download.filtered')
  return (
    <MenuTrigger>
      <Button look="quiet" icon={Download}>
        {t('download.button')}
      </Button>
      <Popover className={styles['popover'] ?? ''} placement="bottom end">
        <Menu className={styles['formats'] ?? ''}>
          <MenuSection>
            <Header>{matching === null ? scope : `${scope} · ${t('count', { count: matching })}`}</Header>
            {formats.map((format) => {
              const isTooLong = format === 'xlsx' && (matching ?? 0) > mostExcelRows
              return (
                <MenuItem
                  key={format}
                  textValue={t(`format.${format}`)}
                  isDisabled={isTooLong || download.isPending}
                  onAction={() => download.start(format)}
                >
                  <span>{t(`format.${format}`)}</span>
                  <span className="hint">
                    {isTooLong ? t('download.tooLong', { most: mostExcelRows }) : t(`formatHint.${format}`)}
                  </span>
                </MenuItem>
              )
            })}
          </MenuSection>
        </Menu>
      </Popover>
    </MenuTrigger>
  )
}

export function DownloadProgress({ download: { isPending, error, retry, cancel } }: DownloadProps) {
  const { t } = useTranslation('table')
  if (!isPending) return <Fault error={error} onRetry={retry} />
  return (
    <div className={styles['line']}>
      <span role="status">{t('download.preparing')}</span>
      <progress aria-label={t('download.preparing')} />
      <Button look="quiet" onPress={cancel}>
        {t('download.stop')}
      </Button>
    </div>
  )
}
