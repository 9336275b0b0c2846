import {
  isRunFact,
  parseDateShift,
  partsOfType,
  referenceName,
  runFactTypes,
  runTimeTypes,
  spellParameters,
  type DagPlan,
  type JsonObject,
  type JsonValue,
  type Parameter,
  type Reference,
} from '@celeriac/core'
import { maxValueCharacters, readValue } from '../../parameters/parameter-value.ts'
import { show } from '../../values/show-value.ts'
import type { DagShape } from '../read-shape.ts'
import type { DagSetting } from '../settings/dag-setting.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import {
  type Declaration,
  type DeclarationFault,
  isRunTime,
  readDeclaration,
  type ValueTerms,
} from './declared-parameters.ts'
import { LateScope, type Reader } from './late-scope.ts'
import { earlyBraces, lateBraces } from './references.ts'
import { exactOf, formOf } from '../yaml/node-form.ts'

type KnownValue = Declaration & Pick<ValueTerms, 'isDigits'>

const maxParameters = 200
const tooMuch: DeclarationFault = {
  fault: `a document has at most ${maxParameters} parameters, with defaults of ${maxValueCharacters} characters in all`,
  path: [],
}
const runNames = Object.keys({ ...runFactTypes, ...runTimeTypes })

function splitPart(name: string): readonly [whole: string, part?: string] {
  const dot = name.indexOf('.')
  return dot < 0 ? [name] : [name.slice(0, dot), name.slice(dot + 1)]
}

/** The values that a document may refer to, and which of them it does refer to. */
export class ParameterScope {
  readonly late: LateScope
  readonly #declared = new Map<string, Declaration | DeclarationFault>()
  readonly #used = new Set<string>()
  readonly #path: DocumentPath
  readonly #problems: ProblemList

  constructor({ parameters: setting, listed }: DagShape, problems: ProblemList) {
    this.late = new LateScope(listed.keys(), problems)
    this.#problems = problems
    this.#path = setting?.path ?? []
    const entries = setting?.node.kind === 'mapping' ? setting.node.entries : null
    let characters = 0
    for (const [name, { node }] of entries ?? []) {
      const read = this.#declared.size < maxParameters ? readDeclaration(name, exactOf(node)) : tooMuch
      if ('default' in read) characters += JSON.stringify({ [name]: read.default }).length
      this.#declared.set(name, characters > maxValueCharacters ? tooMuch : read)
    }
    if (setting === undefined || entries !== null) return
    const message = 'parameters must be a mapping such as { day: { type: date } }'
    problems.add({ code: 'wrong_type', message, path: setting.path })
  }

  declares(name: string): boolean {
    return this.#declared.has(name)
  }

  /** Whether the text holds the start of a reference, sound or not. */
  opensReference(text: string): boolean {
    return earlyBraces.test(text) || lateBraces.test(text)
  }

  /** Returns null if the reference leads to nothing, to a faulty declaration, or to a value that is known only later. */
  find({ scope, name }: Reference): KnownValue | null {
    if (scope !== 'run' && scope !== 'parameters') return null
    const [whole, part] = splitPart(name)
    if (part !== undefined) {
      const type = this.find({ scope, name: whole })?.type
      const shift = parseDateShift(part)
      if (shift !== null) {
        if (type !== 'datetime' && (type !== 'date' || shift.ms % 86_400_000 !== 0)) return null
        if (shift.part === undefined) return { name, type }
      }
      return type !== undefined && partsOfType(type).includes(shift?.part ?? part)
        ? { name, type: 'string', isDigits: true }
        : null
    }
    if (scope === 'run' && isRunFact(name)) return { name, type: runFactTypes[name] }
    if (scope === 'run') return isRunTime(name) ? { name, type: runTimeTypes[name] } : null
    const found = this.#declared.get(name)
    return found === undefined || 'fault' in found ? null : found
  }

  /** Notes a reference at `path`, and reports it if it leads to nothing. */
  use(reference: Reference, path: DocumentPath): KnownValue | null {
    const { scope } = reference
    const [name, part = ''] = splitPart(reference.name)
    this.#used.add(referenceName({ scope, name }))
    const found = this.find(reference)
    if (found !== null) return found
    const whole = this.find({ scope, name })
    if (whole !== null) this.#refusePart(`${scope}.${name}`, whole, part, path)
    if (whole !== null || (scope === 'parameters' && this.declares(name))) return null
    const nearest = this.#problems.nearest(name, scope === 'run' ? runNames : this.#firstNames())
    const otherwise =
      scope === 'run'
        ? `a run has ${runNames.join(', ')}`
        : 'declare it under parameters, at the top of the document'
    const message = `there is no ${show(referenceName(reference))}; ${nearest === undefined ? otherwise : `did you mean ${scope}.${nearest}?`}`
    this.#problems.add({ code: 'invalid_value', message, path })
    return null
  }

  /** Ends the reading, after the last reference. Returns what the plan keeps. */
  close(schedule: DagSetting | undefined): Pick<DagPlan, 'parameters' | 'scheduleValues'> {
    const scheduleValues = schedule === undefined ? {} : this.#valuesOf(schedule)
    const parameters = [...this.#declared].flatMap(([name, found]): Parameter[] => {
      const isUsed = this.#used.has(`parameters.${name}`)
      if (!('fault' in found))
        return [{ ...found, isRequired: isUsed && (found.default ?? found.defaultFrom) === undefined }]
      const message = `parameter ${show(name)}: ${found.fault}`
      this.#problems.add({
        code: 'invalid_value',
        message,
        path: [...this.#path, name, ...found.path],
      })
      return []
    })
    for (const { name, isRequired } of parameters) {
      if (schedule === undefined || !isRequired || Object.hasOwn(scheduleValues, name)) continue
      const message = `the schedule has no value for ${name}; give the parameter a default, or write parameters: { ${name}: … } under schedule`
      this.#problems.add({ code: 'missing_parameter', message, path: schedule.path, atKey: true })
    }
    return { parameters, scheduleValues }
  }

  #refusePart(name: string, { type }: Declaration, part: string, path: DocumentPath): void {
    const parts = partsOfType(type)
    const suggestion = this.#problems.nearest(part, parts)
    const hint =
      parts.length === 0
        ? 'only dates and datetimes have parts'
        : `a ${type} has ${parts.join(', ')}, and shifts such as minus_3d or ${type === 'date' ? 'plus_1w' : 'plus_6h'}`
    this.#problems.add({
      code: 'invalid_value',
      message: `${name} has no part ${show(part)}; ${hint}`,
      path,
      suggestion,
    })
  }

  #firstNames(): string[] {
    const names: string[] = []
    for (const name of this.#declared.keys()) if (names.push(name) === maxParameters) break
    return names
  }

  #valuesOf({ node, path }: DagSetting): JsonObject {
    const given = node.kind === 'mapping' ? node.entries.get('parameters')?.node : undefined
    if (given === undefined || given.value === null) return {}
    if (given.kind !== 'mapping') {
      const message = `the parameters of a schedule must be a mapping from names to values, got ${show(given.value)}`
      this.#problems.add({ code: 'wrong_type', message, path: [...path, 'parameters'] })
      return {}
    }
    const values = [...given.entries].map(([name, entry]): [string, JsonValue] => {
      const at = [...path, 'parameters', name]
      const declaration = this.use({ scope: 'parameters', name }, at)
      const read =
        declaration === null ? { value: null } : readValue(declaration, entry.node.value, formOf(entry.node))
      if ('fault' in read)
        this.#problems.add({ code: 'invalid_value', message: `${name} ${read.fault}`, path: at })
      return [name, entry.node.value]
    })
    return spellParameters(Object.fromEntries(values), formOf(given))
  }
}

/** The place of a text that may hold references. */
export interface TemplateSite {
  readonly path: DocumentPath
  readonly scope: ParameterScope
  readonly problems: ProblemList
  readonly reader: Reader
}
