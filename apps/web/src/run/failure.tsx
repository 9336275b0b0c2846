import type { OperatorTaskView } from '@celeriac/contracts/http'
import { Lightbulb, XCircle } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { errorText } from '../text/server-text.ts'
import { CopyButton } from '../ui/copy-button.tsx'
import { useNamedText } from '../text/named-text.ts'
import styles from './failure.module.css'

export type TaskFailure = NonNullable<OperatorTaskView['error']>

/** What an attempt failed of: the message first, then what usually helps, then where it was in the code. */
export function Failure({ error }: { readonly error: TaskFailure }) {
  const { t } = useTranslation('runs')
  const help = useNamedText()('help', error.code)
  const { traceback } = error
  return (
    <section className={styles['failure']} aria-label={error.code}>
      <header>
        <XCircle size={17} aria-hidden />
        <div>
          <strong>{error.exc_type ?? error.code}</strong> <code>{error.exc_type !== null && error.code}</code>
          <p className={styles['message']}>{errorText(error)}</p>
        </div>
      </header>
      {help !== null && (
        <p className={styles['help']}>
          <Lightbulb size={15} aria-hidden />
          <span>{help}</span>
        </p>
      )}
      {traceback !== null && traceback !== '' && (
        <details>
          <summary>{t('failure.traceback')}</summary>
          <div className={styles['copy']}>
            <CopyButton text={traceback} />
          </div>
          <pre tabIndex={0}>{traceback}</pre>
        </details>
      )}
    </section>
  )
}
