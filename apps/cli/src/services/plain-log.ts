/** Log lines for people. They are made from the JSON lines, in which secrets are already masked. */
import { isMapping } from '@celeriac/core'
import { legible } from '../output/legible.ts'

type Fields = Readonly<Record<string, unknown>>
type LogRecord = Fields & { readonly time: string; readonly level: string }

const headFields = ['time', 'level', 'msg', 'service', 'pid']
const verboseFields = ['config', 'component']
const repeatAfterMs = 30_000

/** `isVerbose` keeps the settings, all stack traces and repeated warnings. */
export function plainLines(write: (text: string) => void, isVerbose: boolean): { write(line: string): void } {
  const omitted = isVerbose ? headFields : [...headFields, ...verboseFields]
  const warnings = new Set<string>()
  let clearedAt = 0
  // A lost connection warns at every attempt to reconnect.
  const isRepeated = (record: LogRecord): boolean => {
    const now = Date.parse(record.time)
    if (record.level !== 'warn' || Math.abs(now - clearedAt) >= repeatAfterMs) {
      warnings.clear()
      clearedAt = now
    }
    const text = formatMessage(record, [...omitted, 'attempt'])
    const isKnown = warnings.has(text)
    if (record.level === 'warn') warnings.add(text)
    return isKnown
  }
  return {
    write(line) {
      const record = JSON.parse(line) as LogRecord
      if (!isVerbose && isRepeated(record)) return
      const time = new Date(record.time).toTimeString().slice(0, 8)
      const head = `${time} ${formatValue(record.level).padEnd(5)} ${formatMessage(record, omitted)}`
      write(`${[head, ...listFrames(record['err'], isVerbose)].map(legible).join('\n')}\n`)
    },
  }
}

function formatMessage(record: Fields, omitted: readonly string[]): string {
  const { err, msg = '' } = record
  const error = isMapping(err) && 'stack' in err ? { err: err['message'], details: err['details'] } : {}
  const fields = Object.entries<unknown>({ ...record, ...error })
    .filter(([name, value]) => !omitted.includes(name) && value !== undefined && value !== null)
    .map(([name, value]) => `${name}=${formatValue(value)}`)
  return [typeof msg === 'string' ? msg : formatValue(msg), ...fields].join(' ')
}

function formatValue(value: unknown): string {
  if (Array.isArray(value) && value.length > 0) return value.map(formatValue).join(',')
  return typeof value === 'string' && /^[^\s",=]+$/.test(value) ? value : JSON.stringify(value)
}

/** An error with a code is an expected one, so its message is enough. */
function listFrames(err: unknown, isVerbose: boolean): string[] {
  if (!isMapping(err) || typeof err['stack'] !== 'string' || ('code' in err && !isVerbose)) return []
  return err['stack'].split('\n').filter((line) => line.startsWith('    at '))
}
