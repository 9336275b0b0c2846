import { hasTaskEnded } from '@celeriac/client'
import { FileUp, FolderUp } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { FileTrigger } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { DatasetSelect } from '../../learn/dataset-select.tsx'
import { LinkButton } from '../../learn/link-button.tsx'
import { Progress } from '../../learn/progress.tsx'
import { Small } from '../../learn/tag.tsx'
import { TaskProgress } from '../../learn/task-progress.tsx'
import { useTask } from '../../learn/use-task.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Checkbox, TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Row, Stack } from '../../ui/page.tsx'
import { folderOf, lacksMlmodel, packModel } from './model-files.ts'

/** Uploads a model that was trained elsewhere, and follows the run that checks it. */
export function RegisterDialog({ onClose }: { readonly onClose: () => void }) {
  const { t } = useTranslation('models')
  const { t: common } = useTranslation()
  const { bytes } = useFormats()
  const mayRunCode = useSession().data?.may_submit_code === true
  const [files, setFiles] = useState<readonly File[]>([])
  const [name, setName] = useState('')
  const [sample, setSample] = useState<number | null>(null)
  const [isPyfunc, setPyfunc] = useState(false)
  const [share, setShare] = useState<number | null>(null)
  const [error, setError] = useState<unknown>(null)
  const [sent, setSent] = useState<{ readonly id: string; readonly name: string } | null>(null)
  const { data: task, error: taskError } = useTask(sent?.id ?? null)
  const sending = useRef<AbortController | null>(null)
  useEffect(() => () => sending.current?.abort(), [])

  const [first] = files
  const isWrongFolder = lacksMlmodel(files)
  const isBusy = share !== null || (task !== undefined && !hasTaskEnded(task))
  const choose = (chosen: FileList | null): void => {
    if (chosen === null || chosen.length === 0) return
    setFiles([...chosen])
    setSent(null)
  }
  const send = async (): Promise<void> => {
    sending.current = new AbortController()
    setError(null)
    setSent(null)
    setShare(0)
    try {
      const query = { sample: sample ?? undefined, ...(isPyfunc && { flavor: 'python_function' as const }) }
      const { task_id: id } = await api.importModel(name.trim(), await packModel(files), query, {
        signal: sending.current.signal,
        onProgress: ({ sent: done, total = 0 }) => setShare(total && done / total),
      })
      setSent({ id, name: name.trim() })
    } catch (cause) {
      setError(cause)
    } finally {
      setShare(null)
    }
  }
  return (
    <Dialog
      title={t('register.title')}
      onClose={onClose}
      actions={
        <>
          <Button onPress={onClose}>{common('action.close')}</Button>
          {sent !== null && task?.state === 'SUCCESS' ? (
            <LinkButton to="/models/$model" params={{ model: sent.name }} look="main">
              {t('register.open')}
            </LinkButton>
          ) : (
            <Button
              look="main"
              isDisabled={first === undefined || isWrongFolder || name.trim() === '' || isBusy}
              onPress={() => void send()}
            >
              {t('register.button')}
            </Button>
          )}
        </>
      }
    >
      <Stack>
        <p>{t('register.formats')}</p>
        {!mayRunCode && <Small>{t('register.noCode')}</Small>}
        <Row>
          <FileTrigger onSelect={choose}>
            <Button icon={FileUp} isDisabled={isBusy}>
              {t('register.file')}
            </Button>
          </FileTrigger>
          <FileTrigger acceptDirectory onSelect={choose}>
            <Button icon={FolderUp} isDisabled={isBusy}>
              {t('register.folder')}
            </Button>
          </FileTrigger>
        </Row>
        {first !== undefined && (
          <p>
            {folderOf(first) || first.name} · {bytes(files.reduce((sum, { size }) => sum + size, 0))}
          </p>
        )}
        {isWrongFolder && <p role="alert">{t('register.noMlmodel')}</p>}
        <TextField label={common('column.name')} value={name} onChange={setName} isRequired />
        <DatasetSelect value={sample} onChange={setSample} />
        <Small>{t('register.sample')}</Small>
        {mayRunCode && <Checkbox label={t('register.pyfunc')} isSelected={isPyfunc} onChange={setPyfunc} />}
        {share !== null && <Progress label={t('register.sending')} share={share} />}
        <Fault error={error ?? taskError} />
        {task !== undefined && <TaskProgress task={task} />}
      </Stack>
    </Dialog>
  )
}
