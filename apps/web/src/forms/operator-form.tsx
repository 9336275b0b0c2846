import type { DatasetView } from '@celeriac/contracts/http'
import type { JsonValue } from '@celeriac/core'
import { isPythonStep, type AlgorithmManifest } from '@celeriac/dag'
import { useMemo, useState } from 'react'
import { useAlgorithms } from '../api/algorithms.ts'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { useEditor, useEditorState } from '../canvas/editor-state.ts'
import { OperatorInputs } from '../canvas/panels/operator-inputs.tsx'
import panel from '../canvas/panels/operator-panel.module.css'
import { useTitles } from '../canvas/titles.ts'
import { setParam, setSetting, type OperatorSetting } from '../document/commands/index.ts'
import type { DagDocument, Operator } from '../document/document.ts'
import { findInputTable } from '../preview/column-changes.ts'
import { usePreviewed } from '../preview/preview-state.ts'
import { StepForm } from '../steps/step-form.tsx'
import { findInputColumns } from './columns-at.ts'
import { DraftForm } from './drafts.tsx'
import { FlowForm } from './flow-form.tsx'
import { FormScopeContext, type FormScope } from './form-scope.ts'
import { GuessNote } from './guess-note.tsx'
import { ParamForm } from './param-form.tsx'
import { PrepareFix } from './prepare-fix.tsx'
import { referenceChoices, ReferenceChoicesContext } from './reference-choices.ts'
import { TaskForm } from './task-form.tsx'
import type { FaultsByField } from './use-faults.ts'
import { useTrialColumns } from './use-trial-columns.ts'
import { pickDataset } from '../datasets/pick-dataset.ts'

export interface OperatorFormProps {
  readonly dag: string | null
  readonly operator: Operator
  /** With its parameters under the names that this operator uses. */
  readonly manifest: AlgorithmManifest | undefined
  readonly faults: FaultsByField
}

const noDatasets: readonly DatasetView[] = []

/** The parameters of an operator of any kind. Give it the operator's id as key. */
export function OperatorForm({ dag, operator, manifest, faults }: OperatorFormProps) {
  const editor = useEditor()
  const datasets = useRead(requests.listDatasets({ limit: 200 })).data?.items ?? noDatasets
  const scope = useScope(operator, manifest, datasets)
  const { id, algoName, taskName, flow, params } = operator
  const change = (field: string, command: (now: DagDocument) => DagDocument): void =>
    editor.change(command, `${id} ${field}`)
  const changeSetting = (setting: OperatorSetting, value: JsonValue | undefined): void =>
    change(setting, (now) => setSetting(now, { ids: [id], setting, value }))
  const onChange = (name: string, value: JsonValue | undefined, field = name): void =>
    change(field, (now) => setParam(now, { id, name, value }))
  const shared = { faults, onChange }
  // Inputs come first only if one lacks its edge. They keep their place while the form is open.
  const [needsWiring] = useState(
    () =>
      manifest?.inputs.some(({ required, index }) => required && scope.inputs[index]?.source === null) ===
      true,
  )
  const inputs = manifest !== undefined && manifest.inputs.length > 0 && (
    <OperatorInputs operator={id} manifest={manifest} />
  )
  return (
    <DraftForm name={`operator ${id}`} operator={id}>
      <FormScopeContext value={scope}>
        <ReferenceChoicesContext value={() => referenceChoices(editor.store.getState().document, id)}>
          {manifest !== undefined && isPythonStep(algoName) ? (
            <StepForm {...shared} {...{ dag, operator, manifest, datasets }} />
          ) : (
            <fieldset disabled={scope.isOff} className={panel['fields']}>
              {needsWiring && inputs}
              <GuessNote />
              <PrepareFix {...{ id, datasets }} />
              {taskName !== null && <TaskForm {...{ operator, faults }} onChange={changeSetting} />}
              {flow !== null && manifest !== undefined && (
                <FlowForm {...shared} {...{ flow, manifest, params }} />
              )}
              {taskName === null && flow === null && manifest !== undefined && (
                <ParamForm
                  key={`${algoName} ${Object.keys(manifest.params.properties).join()}`}
                  {...shared}
                  {...{ manifest, params, datasets }}
                />
              )}
              {!needsWiring && inputs}
            </fieldset>
          )}
        </ReferenceChoicesContext>
      </FormScopeContext>
    </DraftForm>
  )
}

function useScope(
  { id, params }: Operator,
  manifest: AlgorithmManifest | undefined,
  datasets: readonly DatasetView[],
): FormScope {
  const titles = useTitles()
  const algorithms = useAlgorithms()
  const previewed = usePreviewed()
  const document = useEditorState((state) => state.document)
  const isOff = useEditorState((state) => state.readOnly !== null || state.fault !== null)
  const tried = useTrialColumns(document, id)
  return useMemo(() => {
    const inputs = (manifest?.inputs ?? []).map(({ name, index }) => {
      const edge = document.edges.find(({ target, targetPort }) => target === id && targetPort === index)
      const found = edge && findInputColumns({ document, algorithms, datasets, previewed, tried }, id, index)
      return {
        name,
        source: edge === undefined ? null : titles.operator(edge.source),
        columns: found?.columns ?? null,
        isGuess: found?.isGuess === true,
      }
    })
    const own = pickDataset(datasets, params['dataset'] ?? params['data_id'])
    const sample = findInputTable(previewed, document, id)
    return { inputs, sample, columns: own?.columns ?? inputs[0]?.columns ?? null, params, algorithms, isOff }
  }, [id, params, manifest, document, algorithms, datasets, previewed, tried, titles, isOff])
}
