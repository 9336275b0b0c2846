import type { ColumnChangesView, DatasetView } from '@celeriac/contracts/http'
import { readCsvHeader } from '@celeriac/tabular/browser'
import { useNavigate } from '@tanstack/react-router'
import { FileUp } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { DropZone, FileTrigger, type DropZoneProps } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { ApiError } from '../api/client.ts'
import { refresh } from '../api/queries.ts'
import { problemText } from '../text/server-text.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Fault } from '../ui/fault.tsx'
import { TextField } from '../ui/fields.tsx'
import { useFormats } from '../ui/format.tsx'
import { Stack } from '../ui/page.tsx'
import { Table } from '../ui/table.tsx'
import { ColumnChanges } from './dataset-readers.tsx'
import { Progress } from '../ui/progress.tsx'
import { ReadingFields } from './reading-fields.tsx'
import { headerOptionsOf, textsOf, type OptionTexts } from './reading-options.ts'
import { fileTypes, nameOfFile, renamed, uploadDataset } from './upload-dataset.ts'
import styles from './upload.module.css'

/** With a file that was dropped, or the data set whose place the new file takes. */
export interface Opened {
  readonly file: File | null
  readonly replaces?: DatasetView
  /** Default: those of the data set that is replaced. */
  readonly options?: OptionTexts
}

interface Warning {
  readonly file: File
  readonly names: Readonly<Record<string, string>>
  readonly options: OptionTexts
  readonly changes: ColumnChangesView
}

type DropEvent = Parameters<NonNullable<DropZoneProps['onDrop']>>[0]

export async function droppedFile({ items }: DropEvent): Promise<File | null> {
  for (const item of items) if (item.kind === 'file') return item.getFile()
  return null
}

export function UploadDialog({ opened, onClose }: { readonly opened: Opened; readonly onClose: () => void }) {
  const { t } = useTranslation('data')
  const { t: common } = useTranslation()
  const { bytes } = useFormats()
  const navigate = useNavigate()
  const { replaces } = opened
  const [file, setFile] = useState(opened.file)
  const [name, setName] = useState(replaces?.name ?? (opened.file ? nameOfFile(opened.file) : ''))
  const [header, setHeader] = useState<readonly string[]>([])
  const [names, setNames] = useState<Readonly<Record<string, string>>>(replaces?.rename ?? {})
  const [options, setOptions] = useState(opened.options ?? textsOf(replaces?.reading?.options ?? []))
  const [share, setShare] = useState<number | null>(null)
  const [error, setError] = useState<unknown>(null)
  const [warning, setWarning] = useState<Warning | null>(null)
  // Another file or other options may change other columns, so they are checked again.
  const changes =
    warning?.file === file && warning.names === names && warning.options === options ? warning.changes : null
  const sending = useRef<AbortController | null>(null)
  useEffect(() => () => sending.current?.abort(), [])
  useEffect(() => {
    if (file === null) return
    let isOver = false
    void readCsvHeader(file, headerOptionsOf(options)).then((found) => isOver || setHeader(found))
    return () => {
      isOver = true
    }
  }, [file, options])

  const choose = (chosen: File | null | undefined): void => {
    if (chosen === null || chosen === undefined) return
    setFile(chosen)
    setError(null)
    if (replaces === undefined) setName(nameOfFile(chosen))
  }
  const send = async (): Promise<void> => {
    if (file === null) return
    const controller = new AbortController()
    sending.current = controller
    setError(null)
    setShare(0)
    try {
      const made = await uploadDataset(
        {
          file,
          name: name.trim() || nameOfFile(file),
          rename: renamed(names, header),
          options,
          replaces: replaces?.id,
          keepsColumns: changes === null,
        },
        { onProgress: setShare, signal: controller.signal },
      )
      await refresh('datasets')
      onClose()
      await navigate({ to: '/datasets/$dataset', params: { dataset: String(made.id) } })
    } catch (cause) {
      if (cause instanceof ApiError && cause.code === 'CONFLICT_DATASET_COLUMNS')
        setWarning({ file, names, options, changes: cause.details['column_changes'] as ColumnChangesView })
      else if (!controller.signal.aborted) setError(cause)
    } finally {
      setShare(null)
    }
  }
  const isSending = share !== null
  return (
    <Dialog
      title={replaces === undefined ? t('upload.title') : t('upload.replace', { name: replaces.name })}
      onClose={onClose}
      size={error === null ? 'small' : 'large'}
      actions={
        <>
          <Button onPress={() => (isSending ? sending.current?.abort() : onClose())}>
            {common('action.cancel')}
          </Button>
          <Button
            look={changes === null ? 'main' : 'danger'}
            isDisabled={file === null || isSending}
            // The second click of a double click would confirm a warning that nobody has read.
            onClick={({ detail }) => detail < 2 && void send()}
          >
            {t(changes === null ? 'upload.button' : 'upload.anyway')}
          </Button>
        </>
      }
    >
      <Stack>
        {replaces !== undefined && <p>{t('upload.replaceMeaning')}</p>}
        <DropZone
          className={styles['drop'] ?? ''}
          aria-label={t('upload.drop')}
          isDisabled={isSending}
          getDropOperation={() => 'copy'}
          onDrop={(event) => void droppedFile(event).then(choose)}
        >
          <FileUp size={26} aria-hidden />
          <span>{file === null ? t('upload.here') : `${file.name} · ${bytes(file.size)}`}</span>
          <FileTrigger acceptedFileTypes={fileTypes} onSelect={(files) => choose(files?.item(0))}>
            <Button isDisabled={isSending}>{t('upload.choose')}</Button>
          </FileTrigger>
        </DropZone>
        {file !== null && <TextField label={common('column.name')} value={name} onChange={setName} />}
        {header.length > 0 && <RenameColumns columns={header} names={names} onChange={setNames} />}
        <ReadingFields options={options} onChange={setOptions} />
        {isSending && (
          <Progress
            label={share < 1 ? t('upload.sending') : t('upload.checking')}
            share={share < 1 ? share : null}
          />
        )}
        {changes !== null && <ColumnChanges changes={changes} />}
        <UploadFaults error={error} />
      </Stack>
    </Dialog>
  )
}

interface RenameColumnsProps {
  readonly columns: readonly string[]
  /** Name in the file → name that is wanted. */
  readonly names: Readonly<Record<string, string>>
  readonly onChange: (names: Readonly<Record<string, string>>) => void
}

function RenameColumns({ columns, names, onChange }: RenameColumnsProps) {
  const { t } = useTranslation('data')
  return (
    <details className={styles['rename']}>
      <summary>{t('upload.rename', { count: columns.length })}</summary>
      <div>
        {columns.map((column, index) => (
          <TextField
            key={index}
            label={column}
            value={names[column] ?? column}
            onChange={(name) => onChange({ ...names, [column]: name })}
          />
        ))}
      </div>
    </details>
  )
}

/** What is wrong with a file: where it stands, what it is, how it is mended. */
function UploadFaults({ error }: { readonly error: unknown }) {
  const { t } = useTranslation('data')
  const problems = error instanceof ApiError ? error.problems : []
  if (!problems.some(({ line }) => line !== null)) return <Fault error={error} />
  return (
    <Stack>
      <p role="alert">
        <strong>{t('upload.faults', { count: problems.length })}</strong>
      </p>
      <Table
        label={t('upload.faults', { count: problems.length })}
        rows={problems}
        columns={[
          { title: t('fault.line'), cell: ({ line }) => line ?? '–', align: 'end', width: '60px' },
          { title: t('fault.column'), cell: ({ path }) => path || '–' },
          { title: t('fault.what'), cell: problemText },
          { title: t('fault.mend'), cell: ({ suggestion }) => suggestion ?? '–' },
        ]}
      />
    </Stack>
  )
}
