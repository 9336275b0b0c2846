import type { JsonObject, JsonValue } from '@celeriac/core'
import type { AlgorithmManifest, ParamSpec } from '@celeriac/dag'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useSession } from '../api/session.ts'
import { useEditorState } from '../canvas/editor-state.ts'
import { OperatorInputs } from '../canvas/panels/operator-inputs.tsx'
import panel from '../canvas/panels/operator-panel.module.css'
import type { Operator } from '../document/document.ts'
import { isEqual, isList, listIn, objectIn, textIn, withKey } from '../document/json.ts'
import { withHints } from '../forms/builtin-hints.ts'
import { FaultLines, faultsBelow, FieldFrame, type FieldFault } from '../forms/field-frame.tsx'
import forms from '../forms/forms.module.css'
import { ParamField } from '../forms/param-field.tsx'
import type { ParamFormProps } from '../forms/param-form.tsx'
import { isRequired, showValue } from '../forms/param-kind.ts'
import { anyTypes } from '../forms/read-typed.ts'
import { PortsField } from './ports-field.tsx'
import { StepCode } from './step-code.tsx'

export interface StepFormProps extends Omit<ParamFormProps, 'params'> {
  readonly dag: string | null
  readonly operator: Operator
}

const shownWithCode = ['code', 'file', 'bundle']
const forScripts = ['args', 'allow_options', 'env']
const forFunctions = ['params', 'schema', 'function', 'row_wise', 'reads', 'returns']
const shownApart = new Set([
  ...shownWithCode,
  ...forScripts,
  'script',
  'mlflow',
  'params',
  'requirements',
  'connections',
  'function',
  'inputs',
  'outputs',
])

/** The form of a Python step: its code, its values, and how it is called. */
export function StepForm({ dag, operator, manifest: declared, datasets, faults, onChange }: StepFormProps) {
  const { t } = useTranslation('editor')
  const { id, params } = operator
  const manifest = withHints(declared)
  const whyOff = useEditorState((state) => state.readOnly ?? state.fault?.message ?? null)
  const maySubmitCode = useSession().data?.may_submit_code === true
  const whyNot = whyOff ?? (maySubmitCode ? null : t('step.mayNot'))
  const isScript = params['script'] === true
  const field = (name: string) => {
    if ((isScript ? forFunctions : forScripts).includes(name) && params[name] === undefined) return null
    const spec = manifest.params.properties[name]
    const own = { name, value: params[name], faults: faults.get(name) }
    return spec && <ParamField key={name} {...own} spec={spec} onChange={(value) => onChange(name, value)} />
  }
  const values = objectIn(params['params'])
  const described = describeValues(manifest, objectIn(params['schema']))
  const specs = Object.entries(described.params.properties)
  // A value that the schema does not describe has no field of its own, so all values get rows too.
  const needsRows =
    specs.length === 0 ||
    Object.keys(values).some((name) => !Object.hasOwn(described.params.properties, name))
  const valueFaults = faults.get('params') ?? []
  const unplaced = valueFaults.filter(({ below = [] }) => !specs.some(([name]) => name === below[0]))
  return (
    <div className={panel['fields']}>
      <StepCode
        dag={dag}
        operator={operator}
        whyNot={whyNot}
        faults={shownWithCode.flatMap((name) => faults.get(name) ?? [])}
      />
      <fieldset disabled={whyOff !== null} className={panel['fields']}>
        {manifest.inputs.length > 0 && <OperatorInputs operator={id} manifest={manifest} />}
        {specs.map(([name, spec]) => (
          <ParamField
            key={name}
            datasets={datasets}
            isRequired={isRequired(described, name)}
            name={name}
            spec={spec}
            value={values[name]}
            faults={faultsBelow(valueFaults, name)}
            onChange={(value) => onChange('params', withKey(values, name, value))}
          />
        ))}
        {needsRows ? field('params') : <FaultLines faults={unplaced} />}
        <fieldset disabled={!maySubmitCode} className={panel['fields']}>
          {['script', ...forScripts].map(field)}
          <RequirementsField
            value={params['requirements']}
            faults={faults.get('requirements')}
            onChange={(value) => onChange('requirements', value)}
          />
          {field('connections')}
          {field('mlflow')}
          {field('function')}
        </fieldset>
        <PortsField
          isScript={isScript}
          id={id}
          side="inputs"
          written={params['inputs']}
          manifest={manifest}
          faults={faults.get('inputs')}
        />
        <PortsField
          isScript={isScript}
          id={id}
          side="outputs"
          written={params['outputs']}
          manifest={manifest}
          faults={faults.get('outputs')}
        />
        {Object.keys(manifest.params.properties)
          .filter((name) => !shownApart.has(name))
          .map(field)}
      </fieldset>
    </div>
  )
}

/** A manifest whose parameters are those of the step's `schema`, so that they get the usual fields. */
function describeValues(manifest: AlgorithmManifest, schema: JsonObject): AlgorithmManifest {
  const specs = Object.entries(objectIn(schema['properties'])).map(([name, written]): [string, ParamSpec] => {
    const spec = objectIn(written)
    const type = isList(spec['type']) ? spec['type'].map(showValue) : (textIn(spec['type']) ?? anyTypes)
    return [
      name,
      {
        ...spec,
        type,
        'x-long-integers': true,
        title: textIn(spec['title']) ?? name,
        description: textIn(spec['description']) ?? '',
      },
    ]
  })
  const required = listIn(schema['required'])
  return { ...manifest, params: { type: 'object', properties: Object.fromEntries(specs), required } }
}

interface RequirementsFieldProps {
  readonly value: JsonValue | undefined
  readonly faults: readonly FieldFault[] | undefined
  readonly onChange: (value: JsonValue | undefined) => void
}

const readRequirements = (text: string): string[] =>
  text.split('\n').flatMap((line) => line.replace(/(?:^|\s)#.*/, '').trim() || [])

/** One requirement a line, as in requirements.txt. A comma cannot separate them, because `pandas>=2,<3` has one. */
function RequirementsField({ value, faults, onChange }: RequirementsFieldProps) {
  const { t } = useTranslation('editor')
  const [typed, setTyped] = useState('')
  const listed = listIn(value).map(showValue)
  return (
    <FieldFrame label={t('step.requirements')} description={t('step.requirementsMore')} faults={faults}>
      {(names) => (
        <textarea
          {...names}
          className={forms['input']}
          rows={Math.min(listed.length + 2, 8)}
          spellCheck={false}
          placeholder="holidays==0.60"
          value={isEqual(readRequirements(typed), listed) ? typed : listed.join('\n')}
          onChange={({ target }) => {
            const next = readRequirements(target.value)
            setTyped(target.value)
            onChange(next.length === 0 ? undefined : next)
          }}
        />
      )}
    </FieldFrame>
  )
}
