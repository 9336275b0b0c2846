import { useContext } from 'react'
import { useTranslation } from 'react-i18next'
import { FormScopeContext } from './form-scope.ts'
import styles from './forms.module.css'

/** Says so if the columns that the form offers are not known for certain. */
export function GuessNote() {
  const { t } = useTranslation('forms')
  const { inputs } = useContext(FormScopeContext)
  return inputs.some(({ isGuess }) => isGuess) && <p className={styles['note']}>{t('guessedColumns')}</p>
}
