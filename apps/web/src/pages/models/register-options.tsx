import type { QueryOf } from '@celeriac/client'
import { FileUp, X } from 'lucide-react'
import { FileTrigger } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { useChange } from '../../api/queries.ts'
import { useSession } from '../../api/session.ts'
import { DatasetSelect, useDataset } from '../../datasets/dataset-select.tsx'
import type { FieldFaults } from '../../training/field-faults.ts'
import { fileTypes, uploadSample } from '../../datasets/upload-dataset.ts'
import { Button, IconButton } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Checkbox, Select, TextField } from '../../ui/fields.tsx'
import { Row } from '../../ui/page.tsx'
import styles from './register.module.css'

/** The options of an upload as they were typed, under the names that the API gives them. */
export const emptyOptions = {
  alias: '',
  description: '',
  sample: '',
  expect: '',
  tolerance: '',
  input: '',
  class: '',
  positive: '',
  threshold: '',
  zeros: '',
  flavor: '',
  allow_other_version: '',
}
export type RegisterOptions = typeof emptyOptions

/** Numbers are sent as text, so that the server refuses a mistyped one at its field. */
export function toQuery(options: RegisterOptions): QueryOf<'importModel'> {
  const given = Object.entries(options).filter(([, text]) => text.trim() !== '')
  const linesOf = (text: string): string[] => text.split('\n').flatMap((line) => line.trim() || [])
  return Object.fromEntries(
    given.map(([name, text]) => [name, name === 'input' || name === 'class' ? linesOf(text) : text.trim()]),
  )
}

export interface OptionsProps {
  readonly options: RegisterOptions
  readonly change: (part: Partial<RegisterOptions>) => void
  readonly faults: FieldFaults
}

type TextOption = Exclude<
  keyof RegisterOptions,
  'sample' | 'expect' | 'zeros' | 'flavor' | 'allow_other_version'
>

export function OptionField(props: OptionsProps & { readonly name: TextOption; readonly lines?: number }) {
  const { t } = useTranslation('models')
  const { name, lines, options, change, faults } = props
  return (
    <TextField
      label={t(`register.option.${name}`)}
      hint={t(`register.hint.${name}`)}
      value={options[name]}
      fault={faults.at(name)}
      onChange={(text) => change({ [name]: text })}
      {...(lines !== undefined && { lines, isMono: true })}
    />
  )
}

export function SampleOptions(props: OptionsProps) {
  const { t } = useTranslation(['models', 'common'])
  const { options, change, faults } = props
  const id = options.sample === '' ? null : Number(options.sample)
  const { data: dataset } = useDataset(id)
  const choose = (sample: number | ''): void =>
    change({ sample: String(sample), ...(sample === '' && { expect: '', tolerance: '' }) })
  const upload = useChange(uploadSample, 'datasets')
  const send = (file: File | null | undefined): void => {
    if (file) upload.mutate(file, { onSuccess: (made) => choose(made.id) })
  }
  return (
    <fieldset className={styles['group']}>
      <legend>{t('register.check')}</legend>
      <p className="hint">{t('register.sample')}</p>
      <Row>
        <DatasetSelect value={id} fault={faults.at('sample')} onChange={choose} />
        {id !== null && <IconButton icon={X} label={t('register.noSample')} onPress={() => choose('')} />}
        <FileTrigger acceptedFileTypes={fileTypes} onSelect={(files) => send(files?.item(0))}>
          <Button icon={FileUp} isDisabled={upload.isPending}>
            {t(upload.isPending ? 'register.sendingSample' : 'register.sampleFile')}
          </Button>
        </FileTrigger>
      </Row>
      <Fault error={upload.error} />
      {id !== null && (
        <div className={styles['two']}>
          <Select
            label={t('register.option.expect')}
            hint={t('register.hint.expect')}
            value={options.expect}
            fault={faults.at('expect')}
            choices={[
              { value: '', label: t('common:none') },
              ...(dataset?.columns ?? []).map(({ name }) => ({ value: name, label: name })),
            ]}
            onChange={(expect) => change({ expect })}
          />
          <OptionField {...props} name="tolerance" />
        </div>
      )}
    </fieldset>
  )
}

export function ModelOptions(props: OptionsProps) {
  const { t } = useTranslation('models')
  const { options, change } = props
  const mayRunCode = useSession().data?.may_submit_code === true
  return (
    <fieldset className={styles['group']}>
      <legend>{t('register.signature')}</legend>
      <p className="hint">{t('register.signatureHint')}</p>
      <div className={styles['two']}>
        <OptionField {...props} name="input" lines={3} />
        <OptionField {...props} name="class" lines={3} />
        <OptionField {...props} name="positive" />
        <OptionField {...props} name="threshold" />
      </div>
      <Select
        label={t('register.option.zeros')}
        value={options.zeros || 'auto'}
        choices={(['auto', 'value', 'missing'] as const).map((value) => ({
          value,
          label: t(`register.zeros.${value}`),
        }))}
        onChange={(zeros) => change({ zeros: zeros === 'auto' ? '' : zeros })}
      />
      <Checkbox
        label={t('register.option.allow_other_version')}
        isSelected={options.allow_other_version !== ''}
        onChange={(isOn) => change({ allow_other_version: isOn ? 'true' : '' })}
      />
      <Checkbox
        label={t('register.pyfunc')}
        isDisabled={!mayRunCode}
        isSelected={options.flavor !== ''}
        onChange={(isOn) => change({ flavor: isOn ? 'python_function' : '' })}
      />
    </fieldset>
  )
}
