import type { OperatorTaskView, RunView } from '@celeriac/contracts/http'
import { isPythonStep } from '@celeriac/dag'
import { ArrowLeft, Maximize2, Minimize2, X } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useSearchState } from '../../app/search.ts'
import { RunAgainButton } from '../../run/again/run-again-button.tsx'
import { LogView } from '../../run/log/log-view.tsx'
import { hasOpenOutputs, isFinalRun, needsWorker } from '../../run/run-changes.ts'
import type { RunGraph } from '../../run/run-graph.ts'
import { Warnings } from '../../run/warnings.tsx'
import { findFailedLine } from '../../steps/step-files.ts'
import { IconButton } from '../../ui/button.tsx'
import { State } from '../../ui/state.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { OperatorOutputs } from '../../run/output/operator-outputs.tsx'
import { OperatorCode } from './operator-code.tsx'
import { OperatorItems, type OperatorItemsProps } from './operator-items.tsx'
import { OperatorOverview } from './operator-overview.tsx'
import { OperatorParameters } from './operator-parameters.tsx'
import styles from './run.module.css'

export interface OperatorPanelProps extends Pick<OperatorItemsProps, 'page' | 'onPage' | 'choose'> {
  readonly run: RunView
  readonly operator: OperatorTaskView
  readonly graph: RunGraph
}

type View = 'items' | 'overview' | 'log' | 'outputs' | 'parameters' | 'code'

export function OperatorPanel({ run, operator, graph, choose, ...paging }: OperatorPanelProps) {
  const { t } = useTranslation(['runs', 'common'])
  const { id, item, items } = operator
  const first =
    items?.total != null && items.total > 0 ? 'items' : hasOpenOutputs(operator) ? 'outputs' : 'overview'
  const [view, setView] = useSearchState<View>('view', first)
  const [isWide, setWide] = useState(false)
  const onClose = (): void => choose('')
  const written = item?.of ?? id
  const title = graph.titleOf(written)
  const count = Object.keys(operator.outputs).length
  const { algoName = null, params = {} } = graph.documentOf(written) ?? {}
  const isStep = isPythonStep(algoName)
  const failed = isStep ? findFailedLine(operator.error) : null
  const codeTab = {
    id: 'code' as const,
    title: t('panel.code'),
    content: () => <OperatorCode key={id} params={params} failed={failed} />,
  }
  const itemsTab = items && {
    id: 'items' as const,
    title: t('panel.items'),
    content: () => <OperatorItems {...{ run, items, choose }} {...paging} operatorId={id} />,
  }
  const logTab = {
    id: 'log' as const,
    title: t('panel.log'),
    content: () => <LogView run={run.id} operator={operator} />,
  }
  const hasLog = needsWorker(operator)
  const isMissing =
    (view === 'code' && !isStep) || (view === 'items' && !itemsTab) || (view === 'log' && !hasLog)
  return (
    <aside
      className={styles['panel']}
      data-wide={isWide || undefined}
      aria-label={t('panel.label', { operator: title })}
      onKeyDown={({ key }) => key === 'Escape' && onClose()}
    >
      <header className={styles['panelHeader']}>
        {item !== undefined && (
          <IconButton
            icon={ArrowLeft}
            label={t('items.back')}
            onPress={() => {
              setView('items')
              choose(item.of)
            }}
          />
        )}
        <div>
          <h2>{title}</h2>
          {item !== undefined && (
            <code className="ellipsis" title={id}>
              {id}
            </code>
          )}
        </div>
        <State state={operator.state} />
        <RunAgainButton
          look="icon"
          runId={run.id}
          operator={id}
          whyNot={item === undefined || isFinalRun(run.state) ? null : t('items.runIsOpen')}
        />
        <span className={styles['widen']}>
          <IconButton
            icon={isWide ? Minimize2 : Maximize2}
            label={isWide ? t('panel.narrow') : t('panel.wide')}
            onPress={() => setWide(!isWide)}
          />
        </span>
        <IconButton icon={X} label={t('common:action.close')} onPress={onClose} />
      </header>
      <div className={styles['panelBody']}>
        <Tabs<View>
          label={t('panel.parts')}
          value={isMissing ? 'overview' : view}
          onChange={setView}
          isFull
          tabs={[
            ...(itemsTab ? [itemsTab] : []),
            {
              id: 'overview',
              title: t('panel.overview'),
              content: () => (
                <OperatorOverview run={run} operator={operator} showLog={() => setView('log')}>
                  {failed !== null && (
                    <button type="button" className={styles['link']} onClick={() => setView('code')}>
                      {t('failure.showLine', { line: failed.line })}
                    </button>
                  )}
                </OperatorOverview>
              ),
            },
            ...(hasLog ? [logTab] : []),
            {
              id: 'outputs',
              title: count === 0 ? t('panel.outputs') : `${t('panel.outputs')} (${count})`,
              content: () => (
                <div className={styles['section']}>
                  <Warnings warnings={operator.warnings} />
                  <OperatorOutputs
                    run={run.id}
                    operator={operator}
                    ports={graph.byId.get(written)?.outputs ?? []}
                  />
                </div>
              ),
            },
            {
              id: 'parameters',
              title: t('panel.parameters'),
              content: () => (
                <OperatorParameters
                  run={run}
                  operator={operator}
                  document={graph.documentOf(written)}
                  manifest={graph.manifestOf(written)}
                />
              ),
            },
            ...(isStep ? [codeTab] : []),
          ]}
        />
      </div>
    </aside>
  )
}
