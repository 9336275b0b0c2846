/** Values as JavaScript writes them, for the history of a TypeScript task. They are cut like Celery's. */
import { isTaggedValue } from '../serializers/tagged-values.ts'
import type { TaskValue } from '../protocol/task-value.ts'
import { cut, textRepr, writeRepr, type Notation, type ReprOptions } from './python-repr.ts'

const javascript: Notation = {
  braces: ['{ ', ' }'],
  key: (key, room) => (/^[A-Za-z_$][\w$]*$/.test(key) ? cut(key, room) : textRepr(key, room)),
  scalar(value, room) {
    if (typeof value === 'string') return textRepr(value, room)
    if (typeof value === 'bigint') return cut(`${value}n`, room)
    if (typeof value === 'number' || typeof value === 'boolean') return String(value)
    if (value instanceof Date) return `new Date('${value.toJSON()}')`
    if (isTaggedValue(value)) return `${classNames[value.tag]}(${textRepr(value.toString(), room)})`
    if (!(value instanceof Uint8Array)) return 'null'
    const hex = Buffer.from(value.subarray(0, Math.max(0, room >> 1))).toString('hex')
    return `Buffer.from('${hex}${hex.length < 2 * value.byteLength ? '...' : ''}', 'hex')`
  },
}

const classNames = { decimal: 'Decimal', uuid: 'Uuid', date: 'CalendarDate', time: 'ClockTime' }

/** @internal */
export const javascriptRepr = (value: TaskValue, options: ReprOptions = {}): string =>
  writeRepr(value, { ...options, isTuple: false }, javascript)
