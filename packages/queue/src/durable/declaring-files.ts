import { fileURLToPath } from 'node:url'

const mostFrames = 30

/** Lists the files of the user's functions that have called `callee`, innermost first. Source maps do not affect them. */
export function listCallingFiles(callee: (...args: never[]) => unknown): readonly string[] {
  // oxlint-disable-next-line typescript/unbound-method -- It is only put back.
  const { prepareStackTrace, stackTraceLimit } = Error
  const trace: { stack?: readonly NodeJS.CallSite[] } = {}
  try {
    Object.assign(Error, {
      stackTraceLimit: mostFrames,
      prepareStackTrace: (_: Error, sites: unknown) => sites,
    })
    Error.captureStackTrace(trace, callee)
    return (trace.stack ?? [])
      .flatMap((site) => (site.isAsync() ? [] : (site.getFileName() ?? [])))
      .map((name) => (name.startsWith('file:') ? fileURLToPath(name) : name))
      .filter((name, index) => !name.startsWith('node:') && (index === 0 || !name.includes('node_modules')))
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  }
}
