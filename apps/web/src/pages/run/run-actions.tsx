import type { RunView } from '@celeriac/contracts/http'
import { Ban, Wrench } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useWhyNot } from '../../api/session.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { LinkButton } from '../../ui/link-button.tsx'
import { RunAgainButton } from '../../run/again/run-again-button.tsx'
import { findFirstFailure, isFinalOperator, isFinalRun } from '../../run/run-changes.ts'
import { useCancelRun } from '../../run/run-commands.ts'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'

export function RunActions({ run }: { readonly run: RunView }) {
  const { t } = useTranslation(['runs', 'common'])
  const whyNot = useWhyNot('editor')
  const cancel = useCancelRun()
  const cleanup = run.operators.filter(
    (operator) => operator.is_finally === true && !isFinalOperator(operator.state),
  )
  if (run.state === 'cancelling' && cleanup.length > 0)
    return (
      <ActButton
        isDangerous
        icon={Ban}
        label={t('act.force')}
        title={t('act.forceTitle')}
        meaning={t('act.forceMeaning', { operators: cleanup.map(({ id }) => id).join(', ') })}
        act={() => api.cancelRun(run.id)}
        changes="runs"
      />
    )
  if (!isFinalRun(run.state))
    return (
      <>
        <Fault error={cancel.error} />
        <Button
          icon={Ban}
          look="danger"
          whyNot={whyNot ?? (run.state === 'cancelling' ? t('common:state.cancelling') : null)}
          // A second request would also end the `finally` operators.
          isDisabled={cancel.isPending || cancel.data?.version === run.version}
          onPress={() => cancel.mutate(run.id)}
        >
          {t('act.cancel')}
        </Button>
      </>
    )
  const hasFailed = run.state !== 'succeeded'
  const needsFix = hasFailed && findFirstFailure(run)?.error?.code === 'TASK_INVALID_PARAMS'
  return (
    <>
      <RunAgainButton runId={run.id} look={hasFailed && !needsFix ? 'main' : 'plain'} />
      {hasFailed && <FixLink run={run} look={needsFix ? 'main' : 'plain'} />}
    </>
  )
}

function FixLink({ run, look }: { readonly run: RunView; readonly look: 'main' | 'plain' }) {
  const { t } = useTranslation('runs')
  const failed = findFirstFailure(run)
  if (failed === undefined) return null
  const search = {
    operator: failed.id.replace(/\.when$/, ''),
    run: run.id,
    // The DAG of a trial run may have no newest version to open.
    version: run.is_draft === true ? String(run.dag_version) : undefined,
  }
  return (
    <LinkButton to="/dags/$dag" params={{ dag: run.dag_name }} search={search} icon={Wrench} look={look}>
      {t('act.fix')}
    </LinkButton>
  )
}
