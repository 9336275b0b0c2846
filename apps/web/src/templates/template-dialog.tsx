import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../api/client.ts'
import { usePages, useRead } from '../api/queries.ts'
import { useEditor } from '../canvas/editor-state.ts'
import { fitAll } from '../canvas/commands/navigate.ts'
import { withData } from '../document/commands/change-dag.ts'
import { objectIn } from '../document/json.ts'
import { DatasetSelect, useDataset } from '../datasets/dataset-select.tsx'
import { LinkButton } from '../ui/link-button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Fault, Note } from '../ui/fault.tsx'
import { Select } from '../ui/fields.tsx'
import { More } from '../ui/loaded.tsx'
import { Row, Stack } from '../ui/page.tsx'
import { listFeatures, listLabels } from './template-columns.ts'
import { buildTemplate, type TemplateId } from './templates.ts'

export interface TemplateDialogProps {
  readonly template: TemplateId
  readonly onClose: () => void
}

/** Asks for the data that a template needs, and fills the document with it in one step of the history. */
export function TemplateDialog({ template, onClose }: TemplateDialogProps) {
  const { t } = useTranslation(['editor', 'data', 'common'])
  const editor = useEditor()
  const [dataset, setDataset] = useState<number | null>(null)
  const [picked, setPicked] = useState<string | null>(null)
  const [model, setModel] = useState('')
  const trains = template === 'classify' || template === 'regress' || template === 'search'
  const datasets = useRead(requests.listDatasets({ limit: 200 }))
  const whole = useDataset(dataset)
  const preview = useRead(requests.previewDataset(dataset ?? 0, { rows: 0 }), {
    isOff: dataset === null || !trains,
  })
  const sample = trains && !preview.isPlaceholderData ? preview.data : undefined
  const labels = sample === undefined ? [] : listLabels(template, sample)
  // A wrong label still trains a model, so nothing is preselected unless it is the only choice.
  const label = labels.find(({ name }) => name === picked || labels.length === 1)?.name ?? ''
  const features = sample === undefined ? [] : listFeatures(sample, label)
  const leftOut = (sample?.columns ?? [])
    .map(({ name }) => name)
    .filter((name) => name !== label && !features.some((feature) => feature.name === name))
  const isReady = trains ? label !== '' && features.length > 0 : template !== 'score' || model !== ''
  const create = (): void => {
    if (dataset === null) return
    const columns = whole.isPlaceholderData ? undefined : whole.data?.columns
    const hasEmptyLabels = columns?.find(({ name }) => name === label)?.nulls !== 0
    const dag = buildTemplate(template, { dataset, label, hasEmptyLabels, features, model })
    editor.change((now) =>
      withData(now, {
        ...now.data,
        dag: { ...withoutList(objectIn(now.data['dag'])), ...dag },
      }),
    )
    fitAll(editor)
    onClose()
  }
  return (
    <Dialog
      title={t(`template.${template}.title`)}
      onClose={onClose}
      confirm={{ children: t('template.create'), isDisabled: dataset === null || !isReady, onPress: create }}
    >
      <Stack>
        <p>{t(`template.${template}.about`)}</p>
        {datasets.data?.items.length === 0 ? (
          <>
            <Note>{t('template.noData')}</Note>
            <Row>
              <LinkButton to="/datasets">{t('template.upload')}</LinkButton>
            </Row>
          </>
        ) : (
          <DatasetSelect value={dataset} onChange={setDataset} />
        )}
        <Fault error={datasets.error ?? preview.error} />
        {preview.isFetching && sample === undefined && <p role="status">{t('common:loading')}</p>}
        {sample !== undefined && (
          <Select
            label={t('template.label')}
            value={label === '' ? null : label}
            choices={labels.map(({ name, type }) => ({
              value: name,
              label: name,
              detail: t(`data:type.${type}`),
            }))}
            placeholder={t('form.choose')}
            fault={
              labels.length === 0
                ? t('template.noLabel')
                : label === '' || isReady
                  ? null
                  : t('template.noFeatures')
            }
            hint={
              isReady && leftOut.length > 0 ? t('template.leftOut', { names: leftOut.join(', ') }) : undefined
            }
            onChange={setPicked}
          />
        )}
        {template === 'score' && <ModelSelect value={model} onChange={setModel} />}
      </Stack>
    </Dialog>
  )
}

/** A document whose operators were all deleted may still have an empty `operator_list`. */
const withoutList = ({ operator_list: _list, ...dag }: ReturnType<typeof objectIn>) => dag

function ModelSelect({
  value,
  onChange,
}: {
  readonly value: string
  readonly onChange: (model: string) => void
}) {
  const { t } = useTranslation('editor')
  const models = usePages(requests.listModels({ limit: 200 }))
  const choices = models.items
    .filter(({ archived_at: archived }) => archived === null)
    .map(({ name, version, alias }) => {
      const reference = alias === null ? `${name}/${version}` : `${name}@${alias}`
      return { value: reference, label: reference, detail: `v${version}` }
    })
  if (models.isSuccess && models.items.length === 0) return <Note>{t('template.noModel')}</Note>
  return (
    <>
      <Select
        label={t('template.model')}
        value={value === '' ? null : value}
        choices={choices}
        onChange={onChange}
      />
      <More of={models} isCompact />
      <Fault error={models.error} />
    </>
  )
}
