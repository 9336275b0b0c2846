import { useTranslation } from 'react-i18next'
import type english from '../text/en/preview.json'

interface Reason {
  readonly code: string
  readonly message: string
}
type Texts = typeof english

/** Why there is no preview at all. A code of a newer server leaves its own message. */
export function useUncheckedText(): (reason: Reason) => string {
  const { t } = useTranslation('preview')
  return ({ code, message }) =>
    t('notChecked', {
      reason: t(`unchecked.${code as keyof Texts['unchecked']}`, { message, defaultValue: message }),
    })
}

/** Why one operator was left out. */
export function useSkippedText(): (reason: Reason) => string {
  const { t } = useTranslation('preview')
  return ({ code, message }) => t(`skipped.${code as keyof Texts['skipped']}`, { defaultValue: message })
}
