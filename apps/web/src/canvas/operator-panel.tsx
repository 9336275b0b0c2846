import type { DatasetView } from '@celeriac/contracts/http'
import type { JsonValue } from '@celeriac/core'
import { isPythonStep, spellManifest } from '@celeriac/dag'
import { useMemo, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../api/client.ts'
import { useAlgorithmName, useAlgorithms } from '../api/algorithms.ts'
import { useRead } from '../api/queries.ts'
import {
  renameOperator,
  renamingFault,
  setParam,
  setSetting,
  type OperatorSetting,
} from '../document/commands/index.ts'
import { manifestOf, type Operator } from '../document/document.ts'
import { flowPath } from '../document/flow-operators.ts'
import { columnsAt } from '../forms/columns-at.ts'
import type { FieldFault } from '../forms/field-frame.tsx'
import { FaultLines, FieldFrame } from '../forms/field-frame.tsx'
import { FlowForm } from '../forms/flow-form.tsx'
import { ParamForm } from '../forms/param-form.tsx'
import { showValue } from '../forms/param-kind.ts'
import { referenceChoices, ReferenceChoicesContext } from '../forms/reference-choices.ts'
import { SettingsForm } from '../forms/settings-form.tsx'
import { TaskForm } from '../forms/task-form.tsx'
import { TypedInput } from '../forms/typed-input.tsx'
import { StepForm } from '../steps/step-form.tsx'
import { problemText } from '../text/server-text.ts'
import { Tabs } from '../ui/tabs.tsx'
import { useEditor, useEditorState } from './editor-state.ts'
import { LastOutputs } from './last-outputs.tsx'
import { OperatorInputs } from './operator-inputs.tsx'
import styles from './operator-panel.module.css'
import { withSuggestion } from './problem-places.ts'
import { useTitles } from './titles.ts'

export const useDatasets = (): readonly DatasetView[] =>
  useRead(requests.listDatasets({ limit: 200 })).data?.items ?? none
const none: readonly DatasetView[] = []
const settings: ReadonlySet<string> = new Set<OperatorSetting>([
  'retries',
  'timeout',
  'on_timeout',
  'allow_failure',
  'for_each',
  'max_active',
  'trigger_rule',
  'when',
  'cache',
  'pool',
  'priority',
  'executor',
  'platform',
  'task',
  'args',
  'kwargs',
  'queue',
])

/** The form of the selected operator: what it does, what feeds it, when it runs. */
export function OperatorPanel({
  dag,
  operator,
}: {
  readonly dag: string | null
  readonly operator: Operator
}) {
  const { t, i18n } = useTranslation('editor')
  const editor = useEditor()
  const titles = useTitles()
  const nameOf = useAlgorithmName()
  const algorithms = useAlgorithms()
  const datasets = useDatasets()
  const document = useEditorState((state) => state.document)
  const isOff = useEditorState((state) => state.readOnly !== null || state.fault !== null)
  const faults = useFaults(operator)
  const [tab, setTab] = useState<'params' | 'settings' | 'data'>('params')
  const { id, algoName, taskName, flow } = operator
  const found = manifestOf(algorithms, operator)
  // The form reads and writes each parameter under the name that this operator uses.
  const manifest = flow === null ? found && spellManifest(found, algoName ?? '', operator.params) : found
  const what = taskName !== null ? t('palette.task') : manifest === undefined ? algoName : nameOf(manifest)
  // What is about no field of the form: parameters and keys that nobody knows, edges that are wrong.
  const others = [...faults].flatMap(([field, about]) =>
    manifest?.params.properties[field] !== undefined || settings.has(field) ? [] : about,
  )
  const columns = useMemo(
    () => columnsFor({ document, algorithms, datasets }, operator),
    [document, algorithms, datasets, operator],
  )
  const choices = () => referenceChoices(document, id)
  const change = (setting: OperatorSetting, value: JsonValue | undefined): void =>
    editor.change((now) => setSetting(now, { ids: [id], setting, value }), `${id} ${setting}`)
  const changeParam = (name: string, value: JsonValue | undefined): void =>
    editor.change((now) => setParam(now, { id, name, value }), `${id} ${name}`)
  return (
    <section className={styles['panel']} aria-label={t('panel.title', { name: titles.operator(id) })}>
      <header>
        <h2>{titles.operator(id)}</h2>
        {what !== titles.operator(id) && <p title={algoName ?? ''}>{what}</p>}
        {manifest !== undefined && (
          <p className="hint">{i18n.language === 'zh' ? manifest.cn_description : manifest.description}</p>
        )}
      </header>
      <FaultLines faults={others} />

      <Tabs
        label={t('panel.parts')}
        value={tab}
        onChange={setTab}
        tabs={[
          {
            id: 'params',
            title: t('panel.params'),
            content: () => (
              <ReferenceChoicesContext value={choices}>
                {manifest !== undefined && isPythonStep(algoName) ? (
                  <StepForm
                    {...{ dag, operator, manifest, columns, datasets, faults }}
                    onChange={changeParam}
                  />
                ) : (
                  <fieldset disabled={isOff} className={styles['fields']}>
                    {manifest !== undefined && manifest.inputs.length > 0 && (
                      <OperatorInputs operator={id} manifest={manifest} />
                    )}
                    {taskName !== null && <TaskForm operator={operator} faults={faults} onChange={change} />}
                    {flow !== null && manifest !== undefined && (
                      <FlowForm
                        key={id}
                        {...{ flow, manifest, faults }}
                        params={operator.params}
                        onChange={changeParam}
                      />
                    )}
                    {taskName === null && flow === null && manifest !== undefined && (
                      <ParamForm
                        key={`${id} ${algoName} ${Object.keys(manifest.params.properties).join()}`}
                        manifest={manifest}
                        params={operator.params}
                        columns={columns}
                        datasets={datasets}
                        faults={faults}
                        onChange={changeParam}
                      />
                    )}
                  </fieldset>
                )}
              </ReferenceChoicesContext>
            ),
          },
          {
            id: 'settings',
            title: t('panel.settings'),
            content: () => (
              <fieldset disabled={isOff} className={styles['fields']}>
                <Names operator={operator} onChange={change} />
                <SettingsForm
                  usualExecutor={manifest?.executor}
                  references={choices}
                  operator={operator}
                  faults={faults}
                  onChange={change}
                />
              </fieldset>
            ),
          },
          {
            id: 'data',
            title: t('panel.data'),
            content: () => (
              <div className={styles['fields']}>
                <LastOutputs dag={dag} operator={operator} />
              </div>
            ),
          },
        ]}
      />
    </section>
  )
}

function Names({
  operator: { id, title },
  onChange,
}: {
  readonly operator: Operator
  readonly onChange: (setting: OperatorSetting, value: JsonValue | undefined) => void
}) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const [typed, setTyped] = useState(id)
  const { document } = editor.store.getState()
  const fault = renamingFault(document, { from: id, to: typed })
  const rename = (): void => {
    if (typed === id || fault !== null) return
    editor.change((now) => renameOperator(now, { from: id, to: typed }))
    editor.select([typed])
  }
  return (
    <>
      <FieldFrame label={t('panel.name')}>
        {(names) => (
          <TypedInput<JsonValue>
            {...names}
            value={title ?? undefined}
            show={String}
            fault=""
            read={(text) => (text === '' ? undefined : text)}
            onChange={(value) => onChange('cn_name', value)}
          />
        )}
      </FieldFrame>
      <FieldFrame
        label={t('panel.id')}
        description={t('panel.idMore')}
        faults={fault === null || typed === id ? undefined : [{ message: t(`panel.${fault}`) }]}
      >
        {(names) => (
          <input
            {...names}
            className={styles['input']}
            value={typed}
            spellCheck={false}
            onChange={({ target }) => setTyped(target.value)}
            onBlur={rename}
            onKeyDown={({ key }) => key === 'Enter' && rename()}
          />
        )}
      </FieldFrame>
    </>
  )
}

/** Those of the data set itself, for operators that read one; else what arrives at the first input. */
function columnsFor(sources: Parameters<typeof columnsAt>[0], { id, params }: Operator) {
  const own = sources.datasets.find(
    (dataset) => String(dataset.id) === showValue(params['dataset'] ?? params['data_id']),
  )
  return own?.columns ?? columnsAt(sources, id, 0)
}

/** The field of a flow operator's form that this place in the document belongs to. */
function flowFieldAt({ id, flow }: Operator, path: string): string | undefined {
  if (flow === null) return undefined
  if (path.endsWith('.wait') && flow === 'duration') return 'for'
  if (path.endsWith('.run') && flow === 'run') return 'dag'
  const prefix = `.${flowPath(flow).join('.')}.`
  const at = path.indexOf(prefix, 'dag.operator_details.'.length + id.length)
  return at < 0 ? undefined : /^\w+/.exec(path.slice(at + prefix.length))?.[0]
}

/** Problems of an operator by field; those of none of its fields under ''. */
function useFaults(operator: Operator): ReadonlyMap<string, readonly FieldFault[]> {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const problems = useEditorState((state) => state.problems)
  return useMemo(() => {
    const faults = new Map<string, FieldFault[]>()
    const { text } = editor.store.getState()
    for (const problem of problems) {
      // An input that lacks its edge says so itself.
      if (problem.operator_id !== operator.id || problem.code === 'input_unwired') continue
      const field = flowFieldAt(operator, problem.path) ?? problem.parameter ?? problem.setting ?? ''
      const fixed = text === null ? null : withSuggestion(text, problem)
      const fault: FieldFault = {
        message: problemText({ ...problem, message: problem.message.replace(/^\w+: /, '') }),
        path: problem.path,
        isWarning: problem.severity === 'warning',
        fix:
          fixed === null
            ? null
            : { label: t('problems.fix', { value: problem.suggestion }), act: () => editor.type(fixed) },
      }
      const known = faults.get(field)
      if (known === undefined) faults.set(field, [fault])
      else known.push(fault)
    }
    return faults
  }, [editor, problems, operator, t])
}
