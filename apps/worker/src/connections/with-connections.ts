import type { AttemptOutcome, Executor, JsonObject, JsonValue, TaskResult, ValueForm } from '@celeriac/core'
import type { Connections } from './connections-setting.ts'
import { createRedactor, type Redact } from './redaction.ts'

/** The named connections that this worker has, as Python reads them, and a function that hides their secrets. */
export function selectConnections(
  connections: Connections,
  names: readonly string[],
): { readonly json: JsonObject; readonly redact: Redact } {
  const selected = Object.entries(connections).filter(([name]) => names.includes(name))
  return {
    json: Object.fromEntries(selected.map(([name, connection]) => [name, { ...connection }])),
    redact: createRedactor(selected.map(([, connection]) => connection)),
  }
}

/**
 * Makes the executor give each attempt the connections that it names. Their secrets are hidden in all text that comes
 * back, because drivers and custom algorithms may print anything.
 */
export function withConnections<E extends Executor>(executor: E, connections: Connections): E {
  const runPlainly = executor.run.bind(executor)
  const run: Executor['run'] = (attempt, listener) => {
    if (attempt.connectionNames === undefined) return runPlainly(attempt, listener)
    const { json, redact } = selectConnections(connections, attempt.connectionNames)
    const { attemptId, outcome } = runPlainly(
      { ...attempt, connections: json },
      {
        onStarted: () => listener.onStarted(),
        onProgress: (progress) => listener.onProgress({ ...progress, message: redact(progress.message) }),
        onLog: (lines) => listener.onLog(lines.map((line) => ({ ...line, text: redact(line.text) }))),
      },
    )
    return { attemptId, outcome: outcome.then((ended) => redactOutcome(ended, redact)) }
  }
  return Object.assign(executor, { run })
}

/** Outputs and codes stay as they are: a password such as "celeriac" may also be part of an artifact's path. */
function redactOutcome(outcome: AttemptOutcome, redact: Redact): AttemptOutcome {
  if (outcome.status === 'revoked') return { ...outcome, reason: redact(outcome.reason) }
  if (outcome.status === 'failed')
    return { ...outcome, failure: { ...redactTexts(outcome.failure, redact), code: outcome.failure.code } }
  const { warnings, skipped } = outcome.result
  const texts = { ...(warnings && { warnings }), ...(skipped !== undefined && { skipped }) }
  return { ...outcome, result: redactValues({ ...outcome.result, ...redactTexts(texts, redact) }, redact) }
}

/** Other operators compute with values, so a change to one is never silent. */
function redactValues(result: TaskResult, redact: Redact): TaskResult {
  if (result.values === undefined) return result
  const values = redactJson(result.values, redact) as JsonObject
  if (JSON.stringify(values) === JSON.stringify(result.values)) return result
  const warning = { code: 'value_masked', message: "a value held a connection's secret, which was replaced" }
  // A form repeats the keys of its value.
  const form = redactJson(result.values_form ?? null, redact) as ValueForm
  return {
    ...result,
    values,
    ...(form && { values_form: form }),
    warnings: [...(result.warnings ?? []), warning],
  }
}

function redactJson(value: JsonValue, redact: Redact): JsonValue {
  if (typeof value === 'string') return redact(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((item: JsonValue) => redactJson(item, redact))
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [redact(key), redactJson(item, redact)]),
  )
}

const redactTexts = <T extends object>(value: T, redact: Redact): T =>
  JSON.parse(JSON.stringify(value), (_key, item: JsonValue) =>
    typeof item === 'string' ? redact(item) : item,
  ) as T
