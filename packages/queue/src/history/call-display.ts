import { javascriptRepr, pythonRepr, type TaskFailure, type TaskValue } from '@celeriac/celery'
import {
  historyLimits,
  maskedValue,
  toStorableText,
  type HistoryRecord,
} from '@celeriac/contracts/task-messages'
import { hideSecrets, listBase64Spellings, listSpellings } from '@celeriac/core'
import { maskKnownSecrets } from '@celeriac/runtime'
import {
  findSecrets,
  isContainer,
  isMaskedKey,
  shortestValue,
  type SearchedCall,
  type Secrets,
} from './find-secrets.ts'
import type { HistoryPolicies, HistoryPolicy } from './history-options.ts'

const reprOptions = { maxLength: 1_024, maxDepth: 6 }
/** Each value takes a few characters, so the text is cut before it gets to more. */
const mostShownValues = 600
/** This many values are searched for secrets. A message that is small enough to be stored has fewer than the second number. */
const searchBudgets = { display: 10_000, message: historyLimits.messageBody }

const shortestBase64 = 8

const scheme = /^(Bearer|Basic|Token) /i
const stackFrame = /^ +at .*:\d+:\d+\)?$/

type FailureFields = Pick<HistoryRecord, 'exception_type' | 'exception_message' | 'traceback'>

/** Turns the values of one call into bounded display text that holds none of its secrets. */
export class CallDisplay {
  readonly secrets: Secrets
  readonly #call: SearchedCall
  readonly #policy: HistoryPolicy
  #hidesOutput: boolean
  #room = 0
  #spellings: readonly string[] | undefined

  constructor(
    call: SearchedCall,
    policies: HistoryPolicies,
    purpose: keyof typeof searchBudgets = 'display',
  ) {
    this.#call = call
    this.#policy = policies.of(call.task)
    this.secrets = findSecrets(call, policies, searchBudgets[purpose])
    this.#hidesOutput = this.secrets.hidesOutput
  }

  hideOutput(): void {
    this.#hidesOutput = true
  }

  args(): string {
    if (this.secrets.hidesAll) return '(...)'
    const args = this.#call.args.slice(0, mostShownValues).map((value, index) => {
      const name = this.#policy.parameterNames[index]
      return name !== undefined && isMaskedKey(name, this.#policy) ? maskedValue : value
    })
    return this.#repr(args, true)
  }

  kwargs(): string {
    return this.secrets.hidesAll ? '{...}' : this.#repr(this.#call.kwargs)
  }

  /** Copies arguments, by position or by name, with their secrets masked. Nothing is shortened. */
  data(given: unknown, names: readonly string[] = this.#policy.parameterNames): unknown {
    const hide = (key: string | undefined, value: unknown): unknown =>
      key !== undefined && isMaskedKey(key, this.#policy) ? maskedValue : this.data(value, [])
    if (typeof given === 'string') return this.#maskText(given, Infinity)
    if (Array.isArray(given)) return given.map((value, index) => hide(names[index], value))
    if (!isContainer(given)) return this.secrets.values.includes(textOfScalar(given)) ? maskedValue : given
    // A schema can give instances of any class, which a copy would break.
    if ((Object.getPrototypeOf(given) ?? Object.prototype) !== Object.prototype) return given
    const entries = Object.entries(given)
    return Object.fromEntries(
      entries.map(([key, value]) => [this.#maskText(key, Infinity), hide(key, value)]),
    )
  }

  result(value: unknown): string {
    if (this.#hidesOutput) return maskedValue
    try {
      return this.#repr(value)
    } catch {
      return '<unreadable>'
    }
  }

  /** Shows a record of the call's log: its message, its fields, and the stacks of their errors. */
  logText(fields: unknown, message: unknown): string {
    if (this.#hidesOutput) return maskedValue
    try {
      const entries = Object.entries(fields instanceof Error ? { err: fields } : (fields ?? {}))
      const stacks = entries.flatMap(([, value]) => (hasStack(value) ? `\n${value.stack}` : []))
      const others = entries.filter(([, value]) => !hasStack(value))
      const shown = others.length === 0 ? '' : ` ${this.#repr(Object.fromEntries(others))}`
      const text = `${typeof message === 'string' ? message : ''}${shown}${stacks.join('')}`
      return cutMiddle(this.#maskText(text, Infinity))
    } catch {
      return '<unreadable>'
    }
  }

  /** With `isOwn`, the worker made the error, so it cannot repeat an argument. */
  failure({ exception, traceback }: TaskFailure, isOwn: boolean): FailureFields {
    // A plain `Error` crosses the wire as Python's `Exception`.
    const isError = this.#policy.isJavaScript && exception.exc_type === 'Exception'
    const type = isError ? 'Error' : toStorableText(exception.exc_type, historyLimits.name)
    if (this.#hidesOutput && !isOwn) {
      const lines = traceback === null ? [] : cutMiddle(traceback).split('\n')
      const frames = lines.filter((line) => stackFrame.test(line)).join('\n')
      return { exception_type: type, exception_message: maskedValue, traceback: frames || null }
    }
    const parts = typeof exception.exc_message === 'string' ? [exception.exc_message] : exception.exc_message
    const message = parts
      .slice(0, 10)
      .map((part) =>
        typeof part === 'string' ? this.#maskText(part, historyLimits.value) : this.#repr(part),
      )
      .join(', ')
    return {
      exception_type: type,
      exception_message: toStorableText(message, historyLimits.value),
      traceback: traceback === null ? null : cutMiddle(this.#maskText(traceback, Infinity)),
    }
  }

  #repr(value: unknown, isTuple = false): string {
    this.#room = mostShownValues
    const text = (this.#policy.isJavaScript ? javascriptRepr : pythonRepr)(this.#mask(value, 0), {
      ...reprOptions,
      isTuple,
    })
    return toStorableText(text, historyLimits.value)
  }

  /** Copies as much of a value as can be shown. A result that is not stored may be any object, even a cyclic one. */
  #mask(given: unknown, depth: number): TaskValue {
    this.#room -= 1
    const value = hasToJson(given) ? given.toJSON() : given
    if (typeof value === 'string') return this.#maskText(value, reprOptions.maxLength)
    if (!isContainer(value)) {
      const isSecret = this.secrets.values.length > 0 && this.secrets.values.includes(textOfScalar(value))
      return isSecret ? maskedValue : ArrayBuffer.isView(value) ? bytesOf(value) : (value as TaskValue)
    }
    const hasRoom = (): boolean => this.#room > 0 && depth < reprOptions.maxDepth
    if (Array.isArray(value)) {
      const items: TaskValue[] = []
      while (items.length < value.length && hasRoom()) items.push(this.#mask(value[items.length], depth + 1))
      return items
    }
    const entries: [string, TaskValue][] = []
    for (const key of Object.keys(value)) {
      if (!hasRoom()) break
      const shown = this.#mask(isMaskedKey(key, this.#policy) ? maskedValue : value[key], depth + 1)
      entries.push([this.#maskText(key, reprOptions.maxLength), shown])
    }
    return Object.fromEntries(entries)
  }

  /** Masks before it cuts, or the start of a secret could be left. The result may be twice as long as what is shown. */
  #maskText(given: string, shownLength: number): string {
    let text = given
    this.#spellings ??= spell(this.secrets.values)
    for (const spelling of this.#spellings) text = text.replaceAll(spelling, maskedValue)
    return hideSecrets(maskKnownSecrets(text.slice(0, 2 * shownLength)))
  }
}

/** The longest come first, so that no part of one is left. A program may log a header's token by itself. */
function spell(values: readonly string[]): readonly string[] {
  const secrets = new Set(values.flatMap((value) => [value, value.replace(scheme, '')]))
  const forms = [...secrets].flatMap((secret) => [
    ...listSpellings(secret),
    ...listBase64Spellings(secret).filter(({ length }) => length >= shortestBase64),
  ])
  return [...new Set(forms)]
    .filter(({ length }) => length >= shortestValue)
    .sort((a, b) => b.length - a.length)
}

const hasStack = (value: unknown): value is { stack: string } =>
  typeof (value as { stack?: unknown } | null)?.stack === 'string'

const hasToJson = (value: unknown): value is { toJSON(): unknown } =>
  isContainer(value) && typeof value['toJSON'] === 'function'

const textOfScalar = (value: unknown): string => (ArrayBuffer.isView(value) ? '' : String(value))

const bytesOf = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength)

/** Keeps both ends of a traceback: a long message comes before the frames, and Python names the error last. */
function cutMiddle(text: string): string {
  const half = historyLimits.traceback / 2 - 8
  const kept =
    text.length > historyLimits.traceback ? `${text.slice(0, half)}\n...\n${text.slice(-half)}` : text
  return toStorableText(kept, historyLimits.traceback)
}
