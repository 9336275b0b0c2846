import type { ColumnChangesView, DatasetView } from '@celeriac/contracts/http'
import { readCsvHeader } from '@celeriac/tabular/browser'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { FileUp } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { DropZone, FileTrigger, type DropZoneProps } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { api, ApiError } from '../api/client.ts'
import { refresh } from '../api/queries.ts'
import { problemText } from '../text/server-text.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Fault } from '../ui/fault.tsx'
import { TextField } from '../ui/fields.tsx'
import { useFormats } from '../ui/format.tsx'
import { Stack } from '../ui/page.tsx'
import { Table } from '../ui/table.tsx'
import { Progress } from '../ui/progress.tsx'
import { ColumnChanges } from './column-changes.tsx'
import { guessRenames, guessSheet, listMissing } from './guesses.ts'
import { ReadingFields } from './reading-fields.tsx'
import { appliesTo, headerOptionsOf, isWorkbook, textsOf, type OptionTexts } from './reading-options.ts'
import { SheetChoice } from './sheet-choice.tsx'
import { fileTypes, nameOfFile, renamed, uploadDataset } from './upload-dataset.ts'
import styles from './upload.module.css'

/** With the files that were dropped, or the data set whose place the new file takes. */
export interface Opened {
  readonly files?: readonly File[]
  readonly replaces?: DatasetView
  /** Default: those of the data set that is replaced. */
  readonly options?: OptionTexts
}

interface Warning {
  readonly file: File
  readonly names: Readonly<Record<string, string>>
  readonly options: OptionTexts
  readonly changes: ColumnChangesView
  readonly added: readonly string[]
  readonly renames: ReadonlyMap<string, string>
}

type DropEvent = Parameters<NonNullable<DropZoneProps['onDrop']>>[0]

export const readDroppedFiles = ({ items }: DropEvent): Promise<File[]> =>
  Promise.all(items.filter((item) => item.kind === 'file').map((item) => item.getFile()))

/** Uploads the chosen files one after the other. Each one is shown before it is sent. */
export function UploadDialog({ opened, onClose }: { readonly opened: Opened; readonly onClose: () => void }) {
  const { t } = useTranslation('data')
  const { t: common } = useTranslation()
  const { bytes } = useFormats()
  const navigate = useNavigate()
  const { replaces } = opened
  const [files, setFiles] = useState(opened.files ?? [])
  const [file = null, ...waiting] = files
  const [name, setName] = useState(replaces?.name ?? (file ? nameOfFile(file) : ''))
  const [header, setHeader] = useState<readonly string[]>([])
  const [names, setNames] = useState<Readonly<Record<string, string>>>(replaces?.rename ?? {})
  const [options, setOptions] = useState(opened.options ?? textsOf(replaces?.reading?.options ?? []))
  const [share, setShare] = useState<number | null>(null)
  const [error, setError] = useState<unknown>(null)
  const [lastWarning, setWarning] = useState<Warning | null>(null)
  // Another file or other options may change other columns, so they are checked again.
  const warning =
    lastWarning?.file === file && lastWarning.names === names && lastWarning.options === options
      ? lastWarning
      : null
  const workbook = useQuery({
    queryKey: ['sheets', file?.name, file?.size, file?.lastModified],
    queryFn: ({ signal }) => api.previewWorkbook(file ?? new Blob(), { signal }),
    enabled: isWorkbook(file),
    staleTime: Infinity,
    gcTime: 0,
  })
  const sheets = workbook.data?.sheets ?? []
  const sheet = guessSheet(sheets, options['sheet'] ?? replaces?.reading?.sheet)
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

  const choose = (chosen: readonly File[]): void => {
    if (chosen[0] === undefined) return
    setFiles(replaces === undefined ? chosen : [chosen[0]])
    setError(null)
    if (replaces === undefined) setName(nameOfFile(chosen[0]))
  }
  const send = async (wanted = names, keepsColumns = true): Promise<void> => {
    if (file === null) return
    const controller = new AbortController()
    sending.current = controller
    setNames(wanted)
    setError(null)
    setShare(0)
    // The only sheet is not named, because the next file may call it something else.
    const isOnly = sheets.every((each) => each.is_visible === (each.name === sheet))
    try {
      const made = await uploadDataset(
        {
          file,
          name: name.trim() || nameOfFile(file),
          rename: renamed(wanted, header),
          options: sheet === undefined ? options : { ...options, sheet: isOnly ? '' : sheet },
          replaces,
          keepsColumns,
        },
        { onProgress: setShare, signal: controller.signal },
      )
      await refresh('datasets')
      if (waiting.length > 0) {
        setNames({})
        setOptions({})
        return choose(waiting)
      }
      onClose()
      await navigate({ to: '/datasets/$dataset', params: { dataset: String(made.id) } })
    } catch (cause) {
      if (cause instanceof ApiError && cause.code === 'CONFLICT_DATASET_COLUMNS') {
        const old = replaces ?? (await api.getDataset(Number(cause.details['id'])).catch(() => null))
        const [before, after] = [
          old?.columns ?? [],
          (cause.details['columns'] ?? []) as DatasetView['columns'],
        ]
        const changes = cause.details['column_changes'] as ColumnChangesView
        const added = listMissing(after, before).map((column) => column.name)
        setWarning({ file, names: wanted, options, changes, added, renames: guessRenames(before, after) })
      } else if (!controller.signal.aborted) setError(cause)
    } finally {
      setShare(null)
    }
  }
  const isSending = share !== null
  const renames = [...(warning?.renames ?? [])]
  const keepOldNames = (): Promise<void> => {
    const inFile = new Map(Object.entries(renamed(names, header)).map(([from, to]) => [to, from]))
    return send({
      ...names,
      ...Object.fromEntries(renames.map(([old, now]) => [inFile.get(now) ?? now, old])),
    })
  }
  return (
    <Dialog
      title={replaces === undefined ? t('upload.title') : t('upload.replace', { name: replaces.name })}
      onClose={onClose}
      size={error === null && !isWorkbook(file) ? 'small' : 'large'}
      actions={
        <>
          <Button onPress={() => (isSending ? sending.current?.abort() : onClose())}>
            {common('action.cancel')}
          </Button>
          {renames.length > 0 && (
            <Button isDisabled={isSending} onClick={({ detail }) => detail < 2 && void send(names, false)}>
              {t('upload.anyway')}
            </Button>
          )}
          <Button
            look={warning === null || renames.length > 0 ? 'main' : 'danger'}
            isDisabled={file === null || isSending || workbook.isLoading}
            // The second click of a double click would confirm a warning that nobody has read.
            onClick={({ detail }) =>
              detail < 2 && void (renames.length > 0 ? keepOldNames() : send(names, warning === null))
            }
          >
            {renames.length > 0
              ? t('upload.keepNames', { count: renames.length })
              : t(warning === null ? 'upload.button' : 'upload.anyway')}
          </Button>
        </>
      }
    >
      <Stack>
        {replaces !== undefined && file === null && <p>{t('upload.replaceMeaning')}</p>}
        <DropZone
          className={styles['drop'] ?? ''}
          data-filled={file !== null || undefined}
          aria-label={t('upload.drop')}
          isDisabled={isSending}
          getDropOperation={() => 'copy'}
          onDrop={(event) => void readDroppedFiles(event).then(choose)}
        >
          {file === null && <FileUp size={26} aria-hidden />}
          <span>{file === null ? t('upload.here') : `${file.name} · ${bytes(file.size)}`}</span>
          <FileTrigger
            acceptedFileTypes={fileTypes}
            allowsMultiple={replaces === undefined}
            onSelect={(chosen) => choose([...(chosen ?? [])])}
          >
            <Button isDisabled={isSending}>{t('upload.choose')}</Button>
          </FileTrigger>
        </DropZone>
        {waiting.length > 0 && (
          <p className="hint">{t('upload.next', { names: waiting.map((each) => each.name).join(', ') })}</p>
        )}
        {warning !== null && (
          <ColumnChanges {...warning} onChange={(next) => setWarning({ ...warning, renames: next })} />
        )}
        {file !== null && (
          <TextField
            label={common('column.name')}
            hint={replaces === undefined ? t('upload.nameMeaning') : undefined}
            value={name}
            onChange={setName}
          />
        )}
        {workbook.isLoading && <Progress label={t('upload.opening')} share={null} />}
        {sheet !== undefined && (
          <SheetChoice
            sheets={sheets}
            chosen={sheet}
            onChange={(next) => setOptions({ ...options, sheet: next })}
          />
        )}
        {header.length > 0 && <RenameColumns columns={header} names={names} onChange={setNames} />}
        <ReadingFields
          options={options}
          isShown={(option) => appliesTo(file, option) && (option !== 'sheet' || sheet === undefined)}
          onChange={setOptions}
        />
        {isSending && (
          <Progress
            label={share < 1 ? t('upload.sending') : t('upload.checking')}
            share={share < 1 ? share : null}
          />
        )}
        <UploadFaults error={error ?? workbook.error} />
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
