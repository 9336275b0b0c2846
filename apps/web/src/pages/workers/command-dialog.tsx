import type { WorkerRepliesView, WorkerView } from '@celeriac/contracts/http'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { Small, Tag } from '../../ui/tag.tsx'
import { Note } from '../../ui/fault.tsx'
import { Select, TextField } from '../../ui/fields.tsx'
import { Table } from '../../ui/table.tsx'
import { commandFields, readCommand, readField, type CommandDraft, type Method } from './command-form.ts'
import { ReportingDialog } from './reporting-dialog.tsx'
import styles from './workers.module.css'

export interface CommandDialogProps {
  readonly workers: readonly WorkerView[]
  readonly initial: CommandDraft
  readonly onClose: () => void
}

const methods = Object.keys(commandFields) as Method[]
const tones = { done: 'good', sent: 'good', refused: 'bad', no_answer: 'warn', offline: 'warn' } as const
const shownNames = 5

export function CommandDialog({ workers: chosen, initial, onClose }: CommandDialogProps) {
  const { t } = useTranslation('fleet')
  // The list behind the dialog keeps changing, but the command goes to the workers that the dialog names.
  const [workers] = useState(chosen.map(({ name, broker }) => ({ name, broker })))
  const [draft, setDraft] = useState<CommandDraft>({ n: '1', ...initial })
  const { method } = draft
  const command = readCommand(draft)
  const count = workers.length
  return (
    <ReportingDialog
      title={t('control.title', { count })}
      confirm={t(method === 'shutdown' ? 'control.shutDown' : 'control.send', { count })}
      isDangerous={method === 'shutdown'}
      act={command && (() => api.controlWorkers({ workers, command }))}
      report={(replies) => <Replies {...replies} />}
      onClose={onClose}
    >
      <div className={styles['links']}>
        {workers.slice(0, shownNames).map(({ name, broker }) => (
          <code key={`${broker} ${name}`}>{name}</code>
        ))}
        {count > shownNames && <Small>{t('andMore', { count: count - shownNames })}</Small>}
      </div>
      <Select
        label={t('control.command')}
        value={method}
        choices={methods.map((value) => ({ value, label: t(`commands.${value}.name`) }))}
        onChange={(next) => setDraft({ ...draft, method: next })}
        hint={t(`commands.${method}.meaning`)}
      />
      {commandFields[method].map((field) => {
        const isInvalid = Boolean(draft[field]) && readField(draft, field) === undefined
        return (
          <TextField
            key={field}
            label={t(`fields.${field}.name`)}
            value={draft[field] ?? ''}
            onChange={(text) => setDraft({ ...draft, [field]: text })}
            {...{ [isInvalid ? 'fault' : 'hint']: t(`fields.${field}.hint`) }}
          />
        )
      })}
      {method !== 'shutdown' && <Small>{t('control.untilRestart')}</Small>}
    </ReportingDialog>
  )
}

function Replies({ command, items }: WorkerRepliesView) {
  const { t } = useTranslation('fleet')
  const failed = items.filter(({ outcome }) => tones[outcome] !== 'good')
  const name = t(`commands.${command.method}.name`)
  return (
    <>
      <Note tone={failed.length === 0 ? 'good' : 'warn'}>
        {failed.length > 0
          ? t('control.partly', { name, failed: failed.length, count: items.length })
          : t(command.method === 'shutdown' ? 'control.shutdownSent' : 'control.done', { name })}
      </Note>
      <Table
        label={t('control.answers')}
        rows={[...failed, ...items.filter((item) => !failed.includes(item))]}
        columns={[
          {
            title: t('column.worker'),
            cell: ({ worker }) => <span className={styles['lines']}>{worker}</span>,
          },
          {
            title: t('column.outcome'),
            cell: ({ outcome, message }) => (
              <span className={styles['lines']}>
                <Tag tone={tones[outcome]}>{t(`outcome.${outcome}`)}</Tag>
                <Small>{outcome === 'no_answer' ? t('control.mayStillHappen') : message}</Small>
              </span>
            ),
          },
        ]}
      />
    </>
  )
}
