import type { RunView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useId } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { readQuery } from '../../api/queries.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { AgainFields } from './again-fields.tsx'
import { AgainPlan } from './again-plan.tsx'
import styles from './again.module.css'
import { useNewerVersion } from './newer-version.ts'
import { useRunAgain, type AgainStart } from './use-run-again.ts'

type Props = AgainStart & { readonly onClose: () => void }

/** Reads the run again, because a finished run's page does not notice a new upload. */
export function RunAgainDialog({ runId, ...props }: Props & { readonly runId: string }) {
  const { t } = useTranslation('runs')
  const id = useId()
  const run = useQuery({
    ...readQuery(requests.getRun(runId)),
    queryKey: ['run-again', id],
    staleTime: Infinity,
    gcTime: 0,
  })
  if (run.data !== undefined) return <WithVersions {...props} run={run.data} />
  return (
    <Dialog title={t('act.again')} isOpen={run.isError} onClose={props.onClose}>
      <Fault error={run.error} onRetry={() => void run.refetch()} />
    </Dialog>
  )
}

function WithVersions(props: Props & { readonly run: RunView }) {
  const newer = useNewerVersion(props.run)
  return newer !== undefined && <AgainForm {...props} newer={newer} />
}

function AgainForm({
  run,
  newer,
  onClose,
  ...given
}: Props & { readonly run: RunView; readonly newer: number | null }) {
  const { t } = useTranslation(['runs', 'common'])
  const form = useId()
  const again = useRunAgain(run, newer, given, onClose)
  return (
    <Dialog
      size="large"
      title={t('again.title', { name: run.dag_name })}
      onClose={onClose}
      actions={again.retry && <Button onPress={again.retry}>{t('common:action.retry')}</Button>}
      confirm={{ children: t('act.start'), type: 'submit', form, isDisabled: !again.isReady }}
    >
      <form
        id={form}
        className={styles['columns']}
        onSubmit={(event) => {
          event.preventDefault()
          again.start()
        }}
      >
        <AgainFields {...{ run, newer, again }} />
        <section className={styles['plan']} aria-label={t('again.plan')} aria-live="polite">
          {again.hasPlanChanged && <Note tone="warn">{t('again.planChanged')}</Note>}
          {again.planned === undefined ? (
            <p className="muted">{t(again.error === null ? 'common:loading' : 'again.noPlan')}</p>
          ) : (
            <AgainPlan run={run} planned={again.planned} />
          )}
        </section>
      </form>
    </Dialog>
  )
}
