import {
  needsForm,
  parameterTypes,
  partOf,
  runTimeTypes,
  type Exact,
  type Parameter,
  type ParameterType,
  type RunTimes,
} from '@celeriac/core'
import { z } from 'zod'
import { readValue } from '../../parameters/parameter-value.ts'
import { show } from '../../values/show-value.ts'
import type { DocumentPath } from '../problems/document-path.ts'

export type Declaration = Omit<Parameter, 'isRequired'>

/** What a document tells about a value that it refers to. An item or a value from upstream has the type `any`. */
export interface ValueTerms extends Omit<Declaration, 'type'> {
  readonly type: ParameterType | 'any'
  /** A part of a date. It is a string, but safe in any place. */
  readonly isDigits?: true
}

export interface DeclarationFault {
  readonly fault: string
  /** The steps below the parameter's name. */
  readonly path: DocumentPath
}

/** The names that Python and JSON Schema have for the same types. */
const otherTypeNames = new Map<unknown, ParameterType>([
  ['str', 'string'],
  ['int', 'integer'],
  ['float', 'number'],
  ['bool', 'boolean'],
  ['array', 'list'],
  ['date-time', 'datetime'],
])

const declarationSchema = z.strictObject({
  type: z.preprocess((name) => otherTypeNames.get(name) ?? name, z.enum(parameterTypes)).exactOptional(),
  description: z.string().exactOptional(),
  default: z.unknown().exactOptional(),
  enum: z
    .array(z.union([z.string(), z.number()]))
    .min(1)
    .exactOptional(),
  minimum: z.number().exactOptional(),
  maximum: z.number().exactOptional(),
})

/** Reads one entry of `parameters`: a mapping, or a default alone, which then gives the type. */
export function readDeclaration(
  name: string,
  { value: written, form }: Exact,
): Declaration | DeclarationFault {
  if (!/^[A-Za-z]\w{0,63}$/.test(name))
    return {
      fault: 'its name must be a letter and up to 63 further letters, digits or underscores',
      path: [],
    }
  const isMapping = typeof written === 'object' && !Array.isArray(written)
  const entries = Object.entries(isMapping ? (written ?? {}) : { default: written })
  const parsed = declarationSchema.safeParse(
    Object.fromEntries(entries.filter(([key, value]) => value !== null && !key.startsWith('x-'))),
  )
  if (!parsed.success) return faultOf(parsed.error.issues[0])
  const { default: usual, ...terms } = parsed.data
  const defaultFrom = timeNamedBy(usual)
  const usualForm = isMapping ? partOf(form, 'default') : form
  const type =
    terms.type ??
    (defaultFrom === undefined
      ? typeOf(usual ?? terms.enum?.[0], usualForm ?? partOf(form, 'enum', 0))
      : runTimeTypes[defaultFrom])
  const enumForm = partOf(form, 'enum')
  const declaration = {
    name,
    ...terms,
    type,
    ...(needsForm({ value: terms.enum ?? null, form: enumForm }) && { enumForm }),
  }
  const misfit = misfitOf(declaration)
  if (misfit !== null) return misfit
  if (usual === undefined) return declaration
  if (defaultFrom !== undefined)
    return type === 'string' || type === runTimeTypes[defaultFrom]
      ? { ...declaration, defaultFrom }
      : {
          fault: `run.${defaultFrom} is a ${runTimeTypes[defaultFrom]}, but the type is ${type}`,
          path: ['default'],
        }
  if (/\$\{\{\s*(?:run|parameters)\./.test(JSON.stringify(usual)))
    return {
      fault: `a default can only refer, as a whole, to one of run.${Object.keys(runTimeTypes).join(', run.')}`,
      path: ['default'],
    }
  const read = readValue(declaration, usual, usualForm)
  return 'value' in read
    ? { ...declaration, default: read.value, ...(read.form && { defaultForm: read.form }) }
    : { fault: `its default ${read.fault}`, path: ['default'] }
}

function faultOf(issue: z.core.$ZodIssue | undefined): DeclarationFault {
  if (issue?.code === 'unrecognized_keys')
    return {
      fault: `it has no key ${show(issue.keys[0])}; valid keys are ${Object.keys(declarationSchema.shape).join(', ')}`,
      path: issue.keys.slice(0, 1),
    }
  const key = String(issue?.path[0])
  const expected: Readonly<Record<string, string>> = {
    type: `one of ${parameterTypes.join(', ')}`,
    description: 'a text',
    enum: 'a list of strings or numbers',
  }
  return { fault: `its ${key} must be ${expected[key] ?? 'a number'}`, path: [key] }
}

/** A bound or a choice that no value of the type is measured by would silently do nothing. */
function misfitOf({ type, enum: choices = [], minimum, maximum }: Declaration): DeclarationFault | null {
  if (type === 'list') return null
  if ((minimum ?? maximum) !== undefined && type !== 'integer' && type !== 'number')
    return { fault: 'only numbers have a minimum or a maximum', path: [] }
  const at = choices.findIndex((choice) => {
    const read = readValue({ type }, choice)
    return 'fault' in read || read.value !== choice
  })
  return at < 0 ? null : { fault: `${show(choices[at])} is not of its type, ${type}`, path: ['enum', at] }
}

export const isRunTime = (name: string): name is keyof RunTimes => Object.hasOwn(runTimeTypes, name)

function timeNamedBy(usual: unknown): keyof RunTimes | undefined {
  const [, name = ''] = (typeof usual === 'string' ? /^\$\{\{\s*run\.(\w+)\s*\}\}$/.exec(usual) : null) ?? []
  return isRunTime(name) ? name : undefined
}

/** A default of 1 does not rule out 1.5, so it says only that the parameter is a number. */
function typeOf(usual: unknown, form: Exact['form']): ParameterType {
  if (Array.isArray(usual)) return 'list'
  const type = form === 'integer' ? 'number' : typeof usual
  return type === 'number' || type === 'boolean' ? type : 'string'
}
