import { storedFileName, type OutputView, type StoredSidecar } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { Small } from '../../ui/tag.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Facts, Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'

/** A Files or an Object output. Its content is never shown, only offered as a download. */
export function StoredOutput({ run, output }: { readonly run: string; readonly output: OutputView }) {
  const { t } = useTranslation('runs')
  const { number, bytes } = useFormats()
  const sidecar: StoredSidecar = output.sidecar
  const { listing = [], file_count: count = 0, versions = {} } = sidecar
  const isObject = output.type === 'Object'
  const url = api.urlOf(requests.downloadOutput(run, output.operator_id, output.port, { format: 'file' }))
  const link = (
    <a href={url} download>
      {storedFileName(sidecar)}
    </a>
  )
  const libraries = Object.entries(versions).map((pair) => pair.join(' '))
  return (
    <Stack>
      <Facts
        facts={[
          isObject ? [t('output.className'), sidecar.class_name] : [t('output.fileCount'), number(count)],
          [t('output.size'), bytes(sidecar.bytes ?? 0)],
          [t('output.download'), link],
        ]}
      />
      {isObject && <Small>{t('output.pickle', { versions: libraries.join(', ') })}</Small>}
      {sidecar.is_folder === true && count > 0 && (
        <Table
          label={t('output.fileCount')}
          rows={listing}
          keyOf={([name]) => name}
          columns={[
            { title: t('column.name'), cell: ([name]) => name },
            { title: t('output.size'), align: 'end', cell: ([, size]) => bytes(size) },
          ]}
        />
      )}
      {count > listing.length && <Small>{t('output.firstFiles', { count: listing.length })}</Small>}
    </Stack>
  )
}
