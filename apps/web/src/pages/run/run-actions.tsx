import type { RunView } from '@celeriac/contracts/http'
import { Ban, Ellipsis, Play, RotateCw, SlidersHorizontal, StepForward, Wrench } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useWhyNot } from '../../api/session.ts'
import { ActButton } from '../../learn/act-button.tsx'
import { LinkButton } from '../../learn/link-button.tsx'
import { findFirstFailure, isFinalOperator, isFinalRun } from '../../run/run-changes.ts'
import { useCancelRun, useRerun } from '../../run/run-commands.ts'
import { spellValues } from '../../run/start/run-values.ts'
import { useStartRun } from '../../run/start/use-start-run.tsx'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { MenuButton } from '../../ui/menu.tsx'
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
  const ofVersion = (action: string): string =>
    newer === null ? action : t('act.ofVersion', { action, version: run.dag_version })
  const same = {
    dag: run.dag_id,
    version: run.dag_version,
    values: run.context && spellValues(run.context),
    isDraft: run.is_draft,
    isDryRun: run.is_dry_run,
  }
  const continuing = { label: t('part.rest'), icon: StepForward, act: () => setScope({ kind: 'rest' }) }
  const retrying = {
    label: ofVersion(t('act.fromFailed')),
    icon: RotateCw,
    act: () => rerun.mutate({ id: run.id, from: 'failed' }),
  }
  const restarts = [
    { label: t('part.all'), icon: SlidersHorizontal, act: () => setScope({ kind: 'all' }) },
    { label: ofVersion(t('act.anew')), icon: Play, act: () => anew.start(same) },
  ]
  const hasFailed = run.state !== 'succeeded'
  const refreshing = { label: t('act.currentData'), icon: Play, act: () => setScope({ kind: 'all' }) }
  const main = run.replaced_datasets !== undefined ? refreshing : newer === null ? retrying : continuing
  const buttons = !hasFailed ? restarts : [main]
  const others = !hasFailed ? [] : [...(main === retrying ? [] : [retrying]), ...restarts]
  const isBusy = rerun.isPending || anew.isPending
  return (
    <>
      <Fault error={rerun.error ?? anew.error} />
      {anew.dialog}
      {scope !== null && <NewRunDialog {...{ run, scope, newer }} onClose={() => setScope(null)} />}
      {buttons.map(({ label, icon, act }) => (
        <Button
          key={label}
          {...{ icon, whyNot }}
          look={hasFailed ? 'main' : 'plain'}
          isDisabled={isBusy}
          onPress={act}
        >
          {label}
        </Button>
      ))}
      {hasFailed && <FixLink run={run} />}
      {others.length > 0 && (
        <MenuButton
          icon={Ellipsis}
          label={whyNot === null ? t('act.more') : `${t('act.more')}: ${whyNot}`}
          items={others.map(({ label, act }) => ({
            id: label,
            label,
            act,
            isDisabled: whyNot !== null || isBusy,
          }))}
        />
      )}
    </>
  )
}

function FixLink({ run }: { readonly run: RunView }) {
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
    <LinkButton to="/dags/$dag" params={{ dag: run.dag_name }} search={search} icon={Wrench}>
      {t('act.fix')}
    </LinkButton>
  )
}
