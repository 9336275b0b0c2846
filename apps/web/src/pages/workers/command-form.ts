import type { WorkerCommand } from '@celeriac/contracts/http'

export type Method = WorkerCommand['method']
export type Field = 'n' | 'min' | 'max' | 'queue' | 'task_name' | 'rate_limit' | 'soft' | 'hard'
/** The texts of the form's fields. */
export type CommandDraft = { readonly method: Method } & Readonly<Partial<Record<Field, string>>>

/** In the order of the menu. */
export const commandFields = {
  pool_grow: ['n'],
  pool_shrink: ['n'],
  autoscale: ['min', 'max'],
  add_consumer: ['queue'],
  cancel_consumer: ['queue'],
  rate_limit: ['task_name', 'rate_limit'],
  time_limit: ['task_name', 'soft', 'hard'],
  enable_events: [],
  disable_events: [],
  pool_restart: [],
  shutdown: [],
} as const satisfies Record<Method, readonly Field[]>

type Reader = (text: string) => string | number | null | undefined

const readCount =
  (least: number): Reader =>
  (text) =>
    /^\d{1,4}$/.test(text) && Number(text) >= least && Number(text) <= 1_000 ? Number(text) : undefined
const readName: Reader = (text) => (text === '' ? undefined : text)
const readSeconds: Reader = (text) =>
  text === '' ? null : Number(text) > 0 && Number.isFinite(Number(text)) ? Number(text) : undefined

const readers: Readonly<Record<Field, Reader>> = {
  n: readCount(1),
  min: readCount(0),
  max: readCount(1),
  queue: readName,
  task_name: readName,
  rate_limit: (text) => (text === '' ? null : /^\d+(\.\d+)?(\/[smh])?$/.test(text) ? text : undefined),
  soft: readSeconds,
  hard: readSeconds,
}

/** Returns undefined for a text that is no value of the field. */
export const readField = (draft: CommandDraft, field: Field): ReturnType<Reader> =>
  readers[field]((draft[field] ?? '').trim())

/** Returns null while a field is missing or invalid. */
export function readCommand(draft: CommandDraft): WorkerCommand | null {
  const entries = commandFields[draft.method].map((field) => [field, readField(draft, field)] as const)
  if (entries.some(([, value]) => value === undefined)) return null
  return { method: draft.method, ...Object.fromEntries(entries) } as WorkerCommand
}
