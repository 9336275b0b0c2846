import { useTranslation } from 'react-i18next'
import { Note } from '../ui/fault.tsx'
import { useFormats } from '../ui/format.tsx'

/** Says what a join or a filter did with its rows. It shows nothing for other operators. */
export function RowAccount({ metrics }: { readonly metrics: Readonly<Record<string, number>> }) {
  const { t } = useTranslation('models')
  const { number, percent } = useFormats()
  const count = (name: string): string => number(metrics[name] ?? 0)
  const has = (...names: string[]): boolean => names.every((name) => name in metrics)
  if (has('matched_rows', 'unmatched_rows', 'repeated_rows'))
    return (
      <Note>
        {t('rowAccount.join', {
          matched: count('matched_rows'),
          share: percent(metrics['matched_share'] ?? 0),
          unmatched: count('unmatched_rows'),
          repeated: count('repeated_rows'),
        })}
      </Note>
    )
  if (!has('rows', 'rows_dropped', 'dropped_for_missing')) return null
  return (
    <Note>
      {t(metrics['dropped_for_missing'] === 0 ? 'rowAccount.filter' : 'rowAccount.filterMissing', {
        kept: count('rows'),
        dropped: count('rows_dropped'),
        missing: count('dropped_for_missing'),
      })}
    </Note>
  )
}
