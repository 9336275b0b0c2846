import type { RunView } from '@celeriac/contracts/http'
import { Ban, Play, RotateCw } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useWhyNot } from '../../api/session.ts'
import { ActButton } from '../../learn/act-button.tsx'
import { isFinalOperator, isFinalRun } from '../../run/run-changes.ts'
import { useCancelRun, useRerun } from '../../run/run-commands.ts'
import { useStartRun } from '../../run/start/use-start-run.tsx'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'

export function RunActions({ run }: { readonly run: RunView }) {
  const { t } = useTranslation(['runs', 'common'])
  const whyNot = useWhyNot('editor')
  const [cancel, rerun, anew] = [useCancelRun(), useRerun(), useStartRun()]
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
  return (
    <>
      <Fault error={rerun.error ?? anew.error} />
      {anew.dialog}
      {hasFailed && (
        <Button
          icon={RotateCw}
          look="main"
          whyNot={whyNot}
          isDisabled={rerun.isPending}
          onPress={() => rerun.mutate({ id: run.id, from: 'failed' })}
        >
          {t('act.fromFailed')}
        </Button>
      )}
      <Button
        icon={Play}
        whyNot={whyNot}
        isDisabled={anew.isPending}
        onPress={() =>
          anew.start({
            dag: run.dag_id,
            version: run.dag_version,
            values: run.context?.parameters,
            isDraft: run.is_draft,
          })
        }
      >
        {t('act.anew')}
      </Button>
    </>
  )
}
