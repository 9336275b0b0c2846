import { z } from 'zod'
import type { TaskValue } from '../protocol/task-value.ts'
import { encodeJson } from '../serializers/json.ts'
import { endOfString } from '../serializers/json-scan.ts'
import { parseStored } from './meta-text.ts'
import type { ChordPart } from './task-meta.ts'

const schema = z.tuple([z.unknown(), z.string().min(1), z.string().min(1), z.unknown()])

/**
 * Writes a chord part as Celery keeps it: `[1, task id, state, result]`. Celery counts texts, not tasks: the spaces and
 * escapes of Python's JSON are written too, so that a part repeated by a Python worker is, for most values, the same
 * text.
 */
export const encodeChordPart = (part: Pick<ChordPart, 'taskId' | 'state' | 'result'>): string =>
  asPythonWrites(encodeJson([1, part.taskId, part.state, part.result], { nonFinite: 'write' }))

/** @throws AppError BROKER_MESSAGE_MALFORMED */
export function decodeChordPart(text: string): Pick<ChordPart, 'taskId' | 'state' | 'result'> {
  const [, taskId, state, result] = parseStored(schema, text, 'a chord part')
  return { taskId, state, result: (result ?? null) as TaskValue }
}

/** Gives what a part's text begins with, as Python and as a compact writer write it. */
export const chordPartPrefixes = (taskId: string): readonly [spaced: string, compact: string] => [
  `[1, ${escaped(JSON.stringify(taskId))},`,
  `[1,${escaped(JSON.stringify(taskId))},`,
]

/** This loops by hand, because a regular expression runs out of stack in a string of some megabytes. */
function asPythonWrites(json: string): string {
  let spaced = ''
  let copiedTo = 0
  for (let at = 0; at < json.length; at++) {
    const char = json[at]
    if (char === '"') at = endOfString(json, at)
    else if (char === ',' || char === ':') {
      spaced += `${json.slice(copiedTo, at + 1)} `
      copiedTo = at + 1
    }
  }
  return escaped(spaced + json.slice(copiedTo))
}

const escaped = (json: string): string =>
  json.replace(/[\u007f-\uffff]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)
