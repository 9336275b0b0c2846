import type { PredictionWarning } from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import { show } from '@celeriac/dag'

export const describeChanges = (changed: readonly string[]): PredictionWarning => ({
  code: 'version_changed',
  input: null,
  rows: [],
  values: [],
  message: `the version is not served as it was deployed: ${changed.join('; ')}. Restore that, or deploy the model again`,
})

const expectations = {
  unknown_category: 'a known category',
  missing_input: 'a value',
  out_of_range: 'a number near those of the training',
  time_zone: 'a time with the kind of offset that training had',
  version_changed: 'the recorded libraries and files',
} as const

/** Strict callers were answered for far numbers before that warning existed. A declared `min` or `max` refuses them. */
export const isRefusable = ({ code }: PredictionWarning): boolean => code !== 'out_of_range'

/** The refusal has the form of any other row error, so existing clients can show it. */
export function buildStrictError(warnings: readonly PredictionWarning[]): AppError {
  const fields = warnings.map(({ code, input, rows, values, message }) => ({
    code,
    path: input === null ? 'model' : `rows[${rows[0]}].${input}`,
    expected: expectations[code],
    got: input === null ? 'others' : show(values[0]),
    suggestion: message,
  }))
  return new AppError('VALIDATION_ROW_INVALID', 'a strict request or model allows no warnings', {
    details: { fields },
  })
}

/** A proxy may allow only 4 KiB for all headers of a response. */
const mostHeaderBytes = 2_000

/** Writes `x-prediction-warnings`. It holds no values, because proxies log headers. */
export function encodeWarnings(warnings: readonly PredictionWarning[]): string {
  let room = mostHeaderBytes
  const entries = warnings.map(({ code, input }) => {
    if (input === null) return code
    // The Buffer replaces lone surrogates, on which encodeURIComponent throws.
    const entry = `${code};input=${encodeURIComponent(Buffer.from(input).toString())}`
    room -= entry.length
    return room < 0 ? code : entry
  })
  return [...new Set(entries)].join(', ')
}
