import { AppError } from '@celeriac/core'

/**
 * Python packages that only some installations need. Each set is pinned by `requirements-<name>.lock`. The tests of Spark
 * Connect have an environment of their own, because other tests must see what happens without PySpark.
 */
export const extras = {
  boosting: { brings: 'LightGBM and XGBoost', isInTests: true },
  onnx: { brings: 'ONNX Runtime', isInTests: true },
  'spark-connect': { brings: 'the client of Spark Connect', isInTests: false },
  tracing: { brings: 'the OpenTelemetry SDK', isInTests: true },
} as const

export type Extra = keyof typeof extras

const names = Object.keys(extras) as readonly Extra[]

export const extrasInTests = names.filter((name) => extras[name].isInTests)

/** @throws AppError CONFIG_INVALID when there is no such extra */
export function extraNamed(name: string): Extra {
  const extra = names.find((each) => each === name)
  if (extra !== undefined) return extra
  const choices = names.map((each) => `${each} (${extras[each].brings})`).join(', ')
  throw new AppError('CONFIG_INVALID', `there is no extra named ${name}`, {
    details: { next: `choose from ${choices}` },
  })
}

/**
 * pip would succeed without installing anything where the markers in pyproject.toml leave a library out.
 * @param platform Python's `sys.platform` and `platform.machine()`
 * @throws AppError EXECUTOR_UNAVAILABLE when one of the extras has no wheels there
 */
export function requireWheels(wanted: readonly string[], platform: string): void {
  if (!wanted.includes('onnx') || platform !== 'darwin x86_64') return
  throw new AppError(
    'EXECUTOR_UNAVAILABLE',
    'the extra onnx cannot be installed: ONNX Runtime has no wheels for Intel Macs',
    {
      details: { next: 'leave out onnx here, and serve ONNX models from a worker on Linux or Apple silicon' },
    },
  )
}
