import { useTranslation } from 'react-i18next'
import type { Answer } from '../../models/ask-model.ts'
import { Note } from '../../ui/fault.tsx'

const shownRows = 10

export function AnswerWarnings({ answer: { warnings = [], predictions } }: { readonly answer: Answer }) {
  const { t } = useTranslation('models')
  return warnings.map(({ code, input, rows, values, message }) => (
    <Note key={`${code} ${input}`} tone="warn">
      {t(`predict.${code}`, {
        input,
        message,
        values: values.map((value) => JSON.stringify(value)).join(', '),
      })}{' '}
      {predictions.length > 1 &&
        rows.length > 0 &&
        t('predict.warnedRows', {
          rows:
            rows
              .slice(0, shownRows)
              .map((row) => row + 1)
              .join(', ') + (rows.length > shownRows ? ', …' : ''),
        })}
    </Note>
  ))
}
