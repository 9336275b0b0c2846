import type { DatasetView } from '@celeriac/contracts/http'
import type { JsonValue } from '@celeriac/core'
import { spellManifest } from '@celeriac/dag'
import { FastForward, Play } from 'lucide-react'
import { useMemo, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useAlgorithmName, useAlgorithms } from '../../api/algorithms.ts'
import { useRead } from '../../api/queries.ts'
import {
  renameOperator,
  renamingFault,
  readKey,
  setSetting,
  type OperatorSetting,
} from '../../document/commands/index.ts'
import { manifestOf, type Operator } from '../../document/document.ts'
import { FaultLines, FieldFrame } from '../../forms/field-frame.tsx'
import { OperatorForm } from '../../forms/operator-form.tsx'
import { referenceChoices } from '../../forms/reference-choices.ts'
import { SettingsForm } from '../../forms/settings-form.tsx'
import { TypedInput } from '../../forms/typed-input.tsx'
import { useFaults, type FaultsByField } from '../../forms/use-faults.ts'
import { errorText } from '../../text/server-text.ts'
import { findFailedField } from '../../trial/failed-field.ts'
import { useTrialResults } from '../../trial/use-trials.ts'
import { Tabs } from '../../ui/tabs.tsx'
import { CommandButton } from '../commands/command-button.tsx'
import { useEditor, useEditorState } from '../editor-state.ts'
import styles from './operator-panel.module.css'
import { useTitles } from '../titles.ts'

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
  'materialize',
  'sensitive',
  'silence',
  'lock',
  'pool',
  'priority',
  'executor',
  'platform',
  'task',
  'args',
  'kwargs',
  'queue',
  'resources',
  'conf',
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
  const document = useEditorState((state) => state.document)
  const isOff = useEditorState((state) => state.readOnly !== null || state.fault !== null)
  const faults = useWithTrialFault(useFaults(operator), operator)
  const [tab, setTab] = useState<'params' | 'settings'>(() =>
    editor.store.getState().unreadFields.some(({ form }) => form === `settings ${operator.id}`)
      ? 'settings'
      : 'params',
  )
  const { id, algoName, taskName, flow } = operator
  const defaults = useEditorState((state) => readKey(state.document, 'operator_defaults'))
  const found = manifestOf(algorithms, operator)
  // The form reads and writes each parameter under the name that this operator uses.
  const manifest = flow === null ? found && spellManifest(found, algoName ?? '', operator.params) : found
  const what = taskName !== null ? t('palette.task') : manifest === undefined ? algoName : nameOf(manifest)
  // What is about no field of the form: parameters and keys that nobody knows, edges that are wrong.
  const others = [...faults].flatMap(([field, about]) =>
    manifest?.params.properties[field] !== undefined || settings.has(field) ? [] : about,
  )
  const about = i18n.language === 'zh' ? manifest?.cn_description : manifest?.description
  const choices = () => referenceChoices(document, id)
  const change = (setting: OperatorSetting, value: JsonValue | undefined): void =>
    editor.change((now) => setSetting(now, { ids: [id], setting, value }), `${id} ${setting}`)
  return (
    <section className={styles['panel']} aria-label={t('panel.title', { name: titles.operator(id) })}>
      <header>
        <div className={styles['run']}>
          <h2>{titles.operator(id)}</h2>
          <CommandButton id="runThis" icon={Play} />
          <CommandButton id="runToHere" icon={FastForward} />
        </div>
        {what !== titles.operator(id) && <p title={algoName ?? ''}>{what}</p>}
        {manifest !== undefined && (
          <p className={styles['about']} title={about}>
            {about}
          </p>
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
            content: () => <OperatorForm key={id} {...{ dag, operator, manifest, faults }} />,
          },
          {
            id: 'settings',
            title: t('panel.settings'),
            content: () => (
              <fieldset disabled={isOff} className={styles['fields']}>
                <Names operator={operator} onChange={change} />
                <SettingsForm
                  defaults={defaults}
                  usualExecutor={manifest?.executor}
                  isPreparation={
                    manifest?.executor === 'local' && ['preprocess', 'feature'].includes(manifest.category)
                  }
                  references={choices}
                  operator={operator}
                  faults={faults}
                  onChange={change}
                />
              </fieldset>
            ),
          },
        ]}
      />
    </section>
  )
}

/** Adds the error of the last trial at the field that it names, until the operator or its inputs change. */
function useWithTrialFault(faults: FaultsByField, operator: Operator): FaultsByField {
  const { t } = useTranslation('editor')
  const manifest = manifestOf(useAlgorithms(), operator)
  const result = useTrialResults().get(operator.id)
  const error = result?.change === null ? result.task.error : null
  return useMemo(() => {
    if (error === null || manifest === undefined) return faults
    const field = findFailedField(error, manifest, operator.params)
    // The preview often finds the same error first.
    if (field === null || faults.get(field)?.some(({ isWarning }) => isWarning !== true) === true)
      return faults
    const fault = { message: t('trial.failed', { message: errorText(error) }) }
    return new Map(faults).set(field, [fault, ...(faults.get(field) ?? [])])
  }, [faults, error, manifest, operator, t])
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
