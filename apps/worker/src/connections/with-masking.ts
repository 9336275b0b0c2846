import {
  hidePasswords,
  maskJson,
  type AttemptHandle,
  type AttemptListener,
  type AttemptOutcome,
  type Executor,
  type JsonValue,
  type LogLine,
  type OperatorAttempt,
  type TaskResult,
} from '@celeriac/core'
import type { Connections } from './connections-setting.ts'
import { createWorkerMasker, includeConnections } from './redaction.ts'

type Mask = (text: string) => string

/** Masks known secrets in all that an executor reports, because operators and their drivers may print anything. */
export function withMasking<E extends Executor>(executor: E, connections: Connections): E {
  const workerMasker = createWorkerMasker(connections)
  const prepare = ({ connectionNames = [], sensitiveInputs }: OperatorAttempt, listener: AttemptListener) => {
    const connected = includeConnections(workerMasker, connections, connectionNames)
    const masker = sensitiveInputs ? connected.including(sensitiveInputs) : connected
    const { maskText } = masker
    // Without a connection, a URL with a password is the operator's own data, and the next operator may need it.
    const maskData: Mask =
      connectionNames.length === 0 ? masker.maskData : (text) => hidePasswords(masker.maskData(text))
    const masking: AttemptListener = {
      onStarted: () => listener.onStarted(),
      onProgress: (progress) => listener.onProgress({ ...progress, message: maskText(progress.message) }),
      onLog: (lines) => listener.onLog(lines.map((line) => maskLine(line, maskText))),
    }
    const maskHandle = ({ attemptId, outcome }: AttemptHandle): AttemptHandle => ({
      attemptId,
      outcome: outcome.then((ended) => maskOutcome(ended, maskText, maskData)),
    })
    return { masking, maskHandle }
  }
  const plain = { run: executor.run.bind(executor), adopt: executor.adopt.bind(executor) }
  const masked: Pick<Executor, 'run' | 'adopt'> = {
    run(attempt, listener) {
      const { masking, maskHandle } = prepare(attempt, listener)
      return maskHandle(plain.run(attempt, masking))
    },
    async adopt(attempt, listener) {
      const { masking, maskHandle } = prepare(attempt, listener)
      const handle = await plain.adopt(attempt, masking)
      return handle && maskHandle(handle)
    },
  }
  return Object.assign(executor, masked)
}

function maskLine(line: LogLine, maskText: Mask): LogLine {
  const text = maskText(line.text)
  return text === line.text ? line : { ...line, text }
}

/** Outputs and codes stay as they are: a password may also be part of an artifact's path. */
function maskOutcome(outcome: AttemptOutcome, maskText: Mask, maskData: Mask): AttemptOutcome {
  if (outcome.status === 'revoked') return { ...outcome, reason: maskText(outcome.reason) }
  if (outcome.status === 'failed') {
    const { message, traceback, details } = outcome.failure
    const failure = {
      ...outcome.failure,
      message: maskText(message),
      ...(traceback !== undefined && { traceback: maskText(traceback) }),
      ...(details && { details: maskJson(details, maskText) }),
    }
    return { ...outcome, failure }
  }
  const { warnings, skipped } = outcome.result
  const texts = {
    ...(warnings && {
      warnings: warnings.map((each) => ({
        ...each,
        message: maskText(each.message),
        ...(each.columns && { columns: each.columns.map((name) => maskText(name)) }),
      })),
    }),
    ...(skipped !== undefined && { skipped: maskText(skipped) }),
  }
  return { ...outcome, result: maskValues({ ...outcome.result, ...texts }, maskData) }
}

/** Other operators compute with values, so a change to one is never silent. */
function maskValues(result: TaskResult, maskData: Mask): TaskResult {
  let isChanged = false
  const mask: Mask = (text) => {
    const masked = maskData(text)
    isChanged ||= masked !== text
    return masked
  }
  const metrics = maskJson(result.metrics, mask)
  const values = result.values && maskJson(result.values, mask)
  if (!isChanged) return result
  // A form repeats the keys of its value.
  const form = maskJson((result.values_form ?? null) as JsonValue, maskData) as TaskResult['values_form']
  const message =
    'a value held a secret, which was replaced with ***; let the next operator name a connection instead'
  return {
    ...result,
    metrics,
    ...(values && { values }),
    ...(form && { values_form: form }),
    warnings: [...(result.warnings ?? []), { code: 'value_masked', message }],
  }
}
