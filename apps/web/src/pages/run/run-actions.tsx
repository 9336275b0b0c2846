import type { RunView } from '@celeriac/contracts/http'
import { Ban, Play, RotateCw, SlidersHorizontal, StepForward, Wrench } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useWhyNot } from '../../api/session.ts'
import { ActButton } from '../../learn/act-button.tsx'
import { LinkButton } from '../../learn/link-button.tsx'
import { findFirstFailure, isFinalOperator, isFinalRun } from '../../run/run-changes.ts'
import { useCancelRun, useRerun } from '../../run/run-commands.ts'
import { useStartRun } from '../../run/start/use-start-run.tsx'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { NewRunDialog } from './new-run-dialog.tsx'
import type { Scope } from './new-run-plan.ts'
import { useNewerVersion } from './newer-version.ts'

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
  return <EndedRunActions run={run} />
}

function EndedRunActions({ run }: { readonly run: RunView }) {
  const { t } = useTranslation('runs')
  const whyNot = useWhyNot('editor')
  const [rerun, anew] = [useRerun(), useStartRun()]
  const newer = useNewerVersion(run)
  const [scope, setScope] = useState<Scope | null>(null)
  // Until the newest version is known, a button could rerun an old one without saying so.
  if (newer === undefined) return null
  const hasFailed = run.state !== 'succeeded'
  const ofVersion = (action: string): string =>
    newer === null ? action : t('act.ofVersion', { action, version: run.dag_version })
  const failed = findFirstFailure(run)
  return (
    <>
      <Fault error={rerun.error ?? anew.error} />
      {anew.dialog}
      {scope !== null && <NewRunDialog {...{ run, scope, newer }} onClose={() => setScope(null)} />}
      {hasFailed && newer !== null && (
        <Button icon={StepForward} look="main" whyNot={whyNot} onPress={() => setScope({ kind: 'rest' })}>
          {t('part.rest')}
        </Button>
      )}
      {hasFailed && (
        <Button
          icon={RotateCw}
          look={newer === null ? 'main' : 'plain'}
          whyNot={whyNot}
          isDisabled={rerun.isPending}
          onPress={() => rerun.mutate({ id: run.id, from: 'failed' })}
        >
          {ofVersion(t('act.fromFailed'))}
        </Button>
      )}
      {failed !== undefined && (
        <LinkButton
          to="/dags/$dag"
          params={{ dag: run.dag_name }}
          search={{
            operator: failed.id.replace(/\.when$/, ''),
            run: run.id,
            ...(run.is_draft === true && { version: String(run.dag_version) }),
          }}
          icon={Wrench}
        >
          {t('act.fix')}
        </LinkButton>
      )}
      <Button icon={SlidersHorizontal} whyNot={whyNot} onPress={() => setScope({ kind: 'all' })}>
        {t('part.all')}
      </Button>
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
        {ofVersion(t('act.anew'))}
      </Button>
    </>
  )
}
