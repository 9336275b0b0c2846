import type { LabelReceiptView, PredictionLogView } from '@celeriac/contracts/http'
import { CircleOff, FileUp, SlidersHorizontal, Tags } from 'lucide-react'
import { useState } from 'react'
import { FileTrigger } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { Button } from '../../ui/button.tsx'
import { Note } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Card, Facts, Row, Stack } from '../../ui/page.tsx'

interface LogProps {
  readonly log: PredictionLogView
}

/** Shows and changes the settings of the log, and takes a file of labels. */
export function PredictionLog({ log }: LogProps) {
  const { t } = useTranslation('models')
  const { number } = useFormats()
  const [receipt, setReceipt] = useState<LabelReceiptView | null>(null)
  return (
    <Card title={t('live.log')}>
      <Stack>
        {log.enabled ? (
          <Facts
            facts={[
              [t('live.key'), log.key ?? t('live.requestId')],
              [t('live.inputs'), log.inputs.join(', ') || '–'],
              [t('live.sample'), number(log.sample)],
              [t('live.keep'), number(log.keep_days)],
            ]}
          />
        ) : (
          <p>{t('live.isOff')}</p>
        )}
        <Row>
          <StartLog log={log} />
          {log.enabled && (
            <ActButton
              label={t('live.stop')}
              icon={CircleOff}
              title={t('live.log')}
              meaning={t('live.stopMeaning')}
              role="admin"
              act={() => api.stopPredictionLog(log.name)}
              changes="models"
            />
          )}
          <AddLabels log={log} onStored={setReceipt} />
        </Row>
        {receipt !== null && (
          <Note tone={receipt.warnings.length > 0 ? 'warn' : 'good'}>
            <Stack>
              <p>{t('live.receipt', { ...receipt, unknown: receipt.unknown ?? '?' })}</p>
              {receipt.warnings.map((warning) => (
                <p key={warning}>{warning}</p>
              ))}
            </Stack>
          </Note>
        )}
      </Stack>
    </Card>
  )
}

function StartLog({ log }: LogProps) {
  const { t } = useTranslation('models')
  const saved = {
    key: log.key ?? '',
    inputs: log.inputs.join('\n'),
    sample: String(log.sample),
    keep: String(log.keep_days),
  }
  const [form, setForm] = useState(saved)
  const bind = (field: keyof typeof form) => ({
    label: t(`live.${field}`),
    value: form[field],
    onChange: (value: string) => setForm({ ...form, [field]: value }),
  })
  const body = {
    key: form.key.trim() || null,
    inputs: form.inputs.split('\n').filter(Boolean),
    sample: Number(form.sample),
    keep_days: Number(form.keep),
  }
  return (
    <ActButton
      label={t(log.enabled ? 'live.change' : 'live.start')}
      icon={SlidersHorizontal}
      title={t('live.log')}
      meaning={t('live.startMeaning')}
      role="admin"
      onOpen={() => setForm(saved)}
      act={() => api.startPredictionLog(log.name, body)}
      changes="models"
    >
      <TextField {...bind('key')} placeholder={t('live.requestId')} />
      <TextField {...bind('inputs')} lines={3} hint={t('live.inputsHint')} />
      <TextField {...bind('sample')} hint={t('live.sampleHint')} />
      <TextField {...bind('keep')} type="number" />
    </ActButton>
  )
}

function AddLabels({ log, onStored }: LogProps & { readonly onStored: (receipt: LabelReceiptView) => void }) {
  const { t } = useTranslation('models')
  const [file, setFile] = useState<File | undefined>()
  const [key, setKey] = useState('')
  const [label, setLabel] = useState('')
  const query = { key: key || undefined, label: label || undefined }
  return (
    <ActButton
      label={t('live.add')}
      icon={Tags}
      title={t('live.add')}
      meaning={t('live.addMeaning')}
      isIncomplete={file === undefined}
      onOpen={() => setFile(undefined)}
      act={async () => file && onStored(await api.addLabels(log.name, file, query))}
      changes="models"
    >
      <Row>
        <FileTrigger onSelect={(files) => setFile(files?.[0])}>
          <Button icon={FileUp}>{t('register.file')}</Button>
        </FileTrigger>
        {file?.name}
      </Row>
      <TextField label={t('live.key')} value={key} onChange={setKey} placeholder={log.key ?? 'key'} />
      <TextField label={t('live.labelColumn')} value={label} onChange={setLabel} hint={t('live.labelHint')} />
    </ActButton>
  )
}
