import { useTranslation } from 'react-i18next'
import { useFormats } from '../../ui/format.tsx'
import { Table } from '../../ui/table.tsx'
import { FirstFew } from './first-few.tsx'

interface ListedFile {
  readonly name: string
  readonly bytes: number
}

interface FileTableProps {
  readonly files: readonly ListedFile[]
  /** Makes each name a link. The server decides whether the browser shows the file or saves it. */
  readonly urlOf?: (name: string) => string
}

export function FileTable({ files, urlOf }: FileTableProps) {
  const { t } = useTranslation('runs')
  const { bytes } = useFormats()
  const renderName = ({ name }: ListedFile) =>
    urlOf === undefined ? (
      name
    ) : (
      <a href={urlOf(name)} target="_blank" rel="noopener noreferrer">
        {name}
      </a>
    )
  return (
    <FirstFew of={files} count={50}>
      {(rows) => (
        <Table
          label={t('tracking.files')}
          rows={rows}
          columns={[
            { title: t('tracking.file'), cell: renderName },
            { title: t('output.size'), align: 'end', width: '90px', cell: (file) => bytes(file.bytes) },
          ]}
        />
      )}
    </FirstFew>
  )
}
