import type { DatasetReadingView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { useValueText } from '../../datasets/reading-fields.tsx'
import {
  isRepeated,
  textsOf,
  withChoice,
  type OptionName,
  type OptionTexts,
} from '../../datasets/reading-options.ts'
import { Button } from '../../ui/button.tsx'
import { Card, Facts } from '../../ui/page.tsx'
import styles from './dataset.module.css'

export interface ReadingCardProps {
  readonly reading: DatasetReadingView
  /** Why this user may not upload the file again; null when they may. */
  readonly whyNot: string | null
  readonly onReadAgain: (options: OptionTexts) => void
}

export function ReadingCard({ reading, whyNot, onReadAgain }: ReadingCardProps) {
  const { t } = useTranslation('data')
  const valueText = useValueText()
  const facts: readonly (readonly [OptionName, string | null])[] = [
    ['member', reading.member],
    ['sheet', reading.sheet],
    ['encoding', reading.format === 'xlsx' ? null : reading.encoding],
    ['delimiter', reading.format === 'csv' ? valueText(reading.delimiter) : null],
    ['header', reading.header ? null : valueText('false')],
    ['skip_rows', reading.skip_rows > 0 ? String(reading.skip_rows) : null],
    ['skip_footer', reading.skip_footer > 0 ? String(reading.skip_footer) : null],
    ['decimal', valueText(reading.decimal)],
    ['thousands', reading.thousands === null ? null : valueText(reading.thousands)],
    ['date_format', reading.date_format],
    ['null_tokens', reading.null_tokens.map((token) => token || t('reading.value.empty')).join(' · ')],
  ]
  const choiceText = (choice: DatasetReadingView['options']): string =>
    Object.entries(textsOf(choice))
      .map(([name, text = '']) =>
        t('reading.setting', {
          option: t(`reading.option.${name as OptionName}`),
          value: isRepeated(name) ? text : valueText(text),
        }),
      )
      .join(' · ')
  return (
    <Card title={t('reading.title')}>
      <Facts
        facts={[
          [t('format'), [reading.format, reading.compression ?? []].flat().join(' · ').toUpperCase()],
          ...facts
            .filter(([, value]) => value !== null && reading.format !== 'parquet')
            .map(([name, value]) => [t(`reading.option.${name}`), value] as const),
        ]}
      />
      {reading.doubts.length > 0 && (
        <ul className={styles['doubts']} aria-label={t('reading.doubts')}>
          {reading.doubts.map(({ code, column, line, value, choices }, index) => (
            <li key={index}>
              <span>
                {column !== null && <strong>{t('reading.place', { column, line })} </strong>}
                {t(`reading.doubt.${code}`, { value: code === 'delimiter' ? valueText(value) : value })}
              </span>
              {choices.map((choice, at) => (
                <Button
                  key={at}
                  whyNot={whyNot}
                  onPress={() => onReadAgain(withChoice(reading.options, choice))}
                >
                  {choiceText(choice)}
                </Button>
              ))}
            </li>
          ))}
        </ul>
      )}
    </Card>
  )
}
