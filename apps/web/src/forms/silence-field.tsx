import { isVerdict, verdicts } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { Checkbox } from '../ui/fields.tsx'
import { FaultLines } from './field-frame.tsx'
import type { SettingsFormProps } from './outcome-fields.tsx'
import { Fold } from './section-fields.tsx'

const codes = Object.keys(verdicts).filter(isVerdict)

/** The verdicts that are expected of an operator. */
export function SilenceField({ operator: { details }, faults, onChange }: SettingsFormProps) {
  const { t } = useTranslation('forms')
  const silenced: readonly unknown[] = [details['silence'] ?? []].flat()
  const toggle = (code: string, isOn: boolean): void => {
    const next = codes.filter((each) => (each === code ? isOn : silenced.includes(each)))
    onChange('silence', next.length === 0 ? undefined : next)
  }
  return (
    <Fold title={t('silence.title')} isFilled={silenced.length > 0}>
      <p className="hint">{t('silence.more')}</p>
      {codes.map((code) => (
        <Checkbox
          key={code}
          label={t(`silence.codes.${code}`)}
          isSelected={silenced.includes(code)}
          onChange={(isOn) => toggle(code, isOn)}
        />
      ))}
      <FaultLines faults={faults.get('silence') ?? []} />
    </Fold>
  )
}
