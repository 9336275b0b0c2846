import { hasTaskEnded } from '@celeriac/client'
import { championAlias } from '@celeriac/core'
import { FileUp, FolderUp } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { FileTrigger } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { refresh } from '../../api/queries.ts'
import { useSession } from '../../api/session.ts'
import { ConsentButton } from '../../models/consent-button.tsx'
import { fieldFaults } from '../../training/field-faults.ts'
import { LinkButton } from '../../ui/link-button.tsx'
import { Progress } from '../../ui/progress.tsx'
import { Small } from '../../ui/tag.tsx'
import { TaskProgress } from '../../training/task-progress.tsx'
import { useTask } from '../../training/use-task.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Row, Stack } from '../../ui/page.tsx'
import { folderOf, lacksMlmodel, packModel } from './model-files.ts'
import {
  emptyOptions,
  ModelOptions,
  OptionField,
  SampleOptions,
  toQuery,
  type RegisterOptions,
} from './register-options.tsx'
import styles from './register.module.css'

interface RegisterDialogProps {
  /** The model that gets a new version. */
  readonly model?: string
  readonly onClose: () => void
}

/** Uploads a model that was trained elsewhere, and follows the run that checks it. */
export function RegisterDialog({ model = '', onClose }: RegisterDialogProps) {
  const { t } = useTranslation('models')
  const { t: common } = useTranslation()
  const { bytes } = useFormats()
  const mayRunCode = useSession().data?.may_submit_code === true
  const [files, setFiles] = useState<readonly File[]>([])
  const [name, setName] = useState(model)
  const [options, setOptions] = useState(emptyOptions)
  const [share, setShare] = useState<number | null>(null)
  const [error, setError] = useState<unknown>(null)
  const [sent, setSent] = useState<{ readonly id: string; readonly name: string } | null>(null)
  const { data: task, error: taskError } = useTask(sent?.id ?? null)
  const sending = useRef<AbortController | null>(null)
  useEffect(() => () => sending.current?.abort(), [])
  const outcome = useRef<HTMLDivElement>(null)
  const state = task?.state
  useEffect(() => {
    // Progress and errors are below the form, which may fill the dialog.
    if (state !== undefined || error !== null) outcome.current?.scrollIntoView({ block: 'end' })
    if (state === 'SUCCESS') void refresh('models')
  }, [state, error])

  const faults = fieldFaults(error, ['name', 'params.name', ...Object.keys(options)])
  const change = (part: Partial<RegisterOptions>): void => setOptions((earlier) => ({ ...earlier, ...part }))
  const form = { options, change, faults }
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
      const { task_id: id } = await api.importModel(name.trim(), await packModel(files), toQuery(options), {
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
      size="large"
      actions={
        <>
          <Button onPress={onClose}>{common('action.close')}</Button>
          {sent !== null && state === 'SUCCESS' ? (
            sent.name !== model && (
              <LinkButton to="/models/$model" params={{ model: sent.name }} look="main">
                {t('register.open')}
              </LinkButton>
            )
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
        <div className={styles['sides']}>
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
              {first !== undefined && (
                <span className={styles['file']}>
                  {folderOf(first) || first.name} · {bytes(files.reduce((sum, { size }) => sum + size, 0))}
                </span>
              )}
            </Row>
            {isWrongFolder && <p role="alert">{t('register.noMlmodel')}</p>}
            <div className={styles['two']}>
              <TextField
                label={common('column.name')}
                hint={t('register.hint.name')}
                value={name}
                fault={faults.at('name') ?? faults.at('params.name')}
                onChange={setName}
                isRequired
              />
              <OptionField {...form} name="alias" />
            </div>
            {options.alias.trim() === championAlias && <Note tone="warn">{t('register.champion')}</Note>}
            <OptionField {...form} name="description" />
            <SampleOptions {...form} />
          </Stack>
          <ModelOptions {...form} />
        </div>
        {share !== null && <Progress label={t('register.sending')} share={share} />}
        <Fault error={faults.rest ?? taskError} />
        {sent !== null && task !== undefined && <TaskProgress task={task} />}
        {task?.result?.model && (
          <Row>
            <ConsentButton {...task.result.model} />
          </Row>
        )}
        <div ref={outcome} />
      </Stack>
    </Dialog>
  )
}
