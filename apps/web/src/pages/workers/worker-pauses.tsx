import type { WorkerPauseChangeView } from '@celeriac/contracts/http'
import { Pause, Play } from 'lucide-react'
import { useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { Button } from '../../ui/button.tsx'
import { Note } from '../../ui/fault.tsx'
import { Select, TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { ReportingDialog } from './reporting-dialog.tsx'

interface Draft extends Pick<WorkerPauseChangeView, 'kind' | 'name'> {
  readonly action: 'pause' | 'resume'
}

const kinds = ['worker', 'host', 'label'] as const

/** Lists the paused workers, hosts and labels. */
export function WorkerPauses(): ReactNode {
  const { t } = useTranslation('fleet')
  const { short } = useFormats()
  const whyNot = useWhyNot('admin')
  const pauses = useRead(requests.listWorkerPauses(), { everyMs: 5_000 })
  // The dialog outlives the row that opened it.
  const [draft, setDraft] = useState<Draft | null>(null)
  return (
    <Stack>
      <div>
        <PauseButton action="pause" kind="host" name="" />
      </div>
      <Loaded from={pauses}>
        {({ items }) => (
          <Table
            label={t('pauses.title')}
            rows={items}
            keyOf={({ kind, name }) => `${kind} ${name}`}
            empty={t('pauses.none')}
            columns={[
              { title: t('pauses.kind'), cell: ({ kind }) => t(`pauses.kinds.${kind}`) },
              { title: t('pauses.name'), cell: ({ name }) => name },
              { title: t('pauses.reason'), cell: ({ reason }) => reason },
              { title: t('pauses.by'), isOptional: true, cell: (pause) => pause.paused_by },
              { title: t('pauses.since'), isOptional: true, cell: (pause) => short(pause.paused_at) },
              {
                title: t('pause.resume'),
                align: 'end',
                cell: ({ kind, name }) => (
                  <Button
                    icon={Play}
                    whyNot={whyNot}
                    onPress={() => setDraft({ action: 'resume', kind, name })}
                  >
                    {t('pause.resume')}
                  </Button>
                ),
              },
            ]}
          />
        )}
      </Loaded>
      {draft !== null && <PauseDialog {...draft} onClose={() => setDraft(null)} />}
    </Stack>
  )
}

/** An open dialog stays when its action hides the button. */
export function PauseButton({
  isHidden = false,
  ...props
}: Draft & { readonly isHidden?: boolean }): ReactNode {
  const { t } = useTranslation('fleet')
  const whyNot = useWhyNot('admin')
  const [draft, setDraft] = useState<Draft | null>(null)
  return (
    <>
      {!isHidden && (
        <Button
          icon={props.action === 'pause' ? Pause : Play}
          whyNot={whyNot}
          onPress={() => setDraft(props)}
        >
          {t(`pause.${props.action}`)}
        </Button>
      )}
      {draft !== null && <PauseDialog {...draft} onClose={() => setDraft(null)} />}
    </>
  )
}

function PauseDialog({ action, onClose, ...initial }: Draft & { readonly onClose: () => void }): ReactNode {
  const { t } = useTranslation('fleet')
  const [kind, setKind] = useState(initial.kind)
  const [name, setName] = useState(initial.name)
  const [reason, setReason] = useState('')
  const send = (): Promise<WorkerPauseChangeView> =>
    action === 'pause'
      ? api.pauseWorkers({ kind, name: name.trim(), reason: reason.trim() || undefined })
      : api.resumeWorkers({ kind, name })
  const report = ({ paused, resumed, unanswered }: WorkerPauseChangeView): ReactNode => (
    <>
      <Note tone={paused > 0 === (action === 'pause') ? 'good' : 'warn'}>
        {t(`pauses.${action}.done`, { paused, resumed })}
      </Note>
      {unanswered.length > 0 && (
        <Note tone="warn">{t('pauses.unanswered', { names: unanswered.join(', ') })}</Note>
      )}
    </>
  )
  return (
    <ReportingDialog
      title={t(`pauses.${action}.title`, { name })}
      confirm={t(`pause.${action}`)}
      act={name.trim() === '' ? null : send}
      report={report}
      onClose={onClose}
    >
      <p>{t(`pauses.${action}.meaning`)}</p>
      {action === 'pause' && (
        <>
          <Select
            label={t('pauses.kind')}
            value={kind}
            choices={kinds.map((value) => ({ value, label: t(`pauses.kinds.${value}`) }))}
            onChange={setKind}
          />
          <TextField
            label={t(kind === 'label' ? 'pauses.label' : 'pauses.name')}
            autoFocus
            value={name}
            onChange={setName}
          />
          <TextField label={t('pauses.reason')} value={reason} onChange={setReason} />
        </>
      )}
    </ReportingDialog>
  )
}
