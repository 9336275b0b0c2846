import { messageOf } from '@celeriac/core'
import { type Event, EVENT_ID, parseEvents, YAMLException } from 'js-yaml'
import type { DagLimits } from '../limits.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { composeYaml } from './compose-yaml.ts'
import { partsBeyondLimits, startOf } from './count-parts.ts'
import type { YamlNode } from './yaml-tree.ts'

/** Reads a text as one YAML document. Null when nothing can be made of it; `problems` then says why. */
export function readYaml(text: string, limits: DagLimits, problems: ProblemList): YamlNode | null {
  if (isLargerThan(text, limits.bytes)) {
    const message = `the document is larger than ${limits.bytes} bytes; split it, or keep data out of it`
    problems.add({ code: 'document_too_large', message, path: [], offset: 0 })
    return null
  }
  let events: Event[]
  try {
    events = parseEvents(text, { maxDepth: limits.depth })
  } catch (error) {
    addSyntaxProblem(error, text, limits, problems)
    return null
  }
  const extra = nodeBeyond(events, limits.nodes)
  if (extra !== undefined) {
    const message = `the document has more than ${limits.nodes} keys and values; split it, or keep data out of it`
    problems.add({ code: 'too_many_nodes', message, path: [], offset: Math.max(0, startOf(extra)) })
    return null
  }
  const second = events.findIndex((event, index) => index > 0 && event.type === EVENT_ID.DOCUMENT)
  if (second > 0) {
    const offset =
      events
        .slice(second)
        .map(startOf)
        .find((start) => start >= 0) ?? text.length
    const message = 'the text contains more than one document (---); send them one by one'
    problems.add({ code: 'multiple_documents', message, path: [], offset })
    return null
  }
  const beyond = partsBeyondLimits(text, events, limits)
  if (beyond !== null) {
    problems.add(beyond)
    return null
  }
  const root = composeYaml(text, events, limits, problems)
  if (root === null || root.value === null) {
    if (!problems.hasErrors) {
      const message = 'the text contains no document; a document starts with the key dag'
      problems.add({ code: 'empty_document', message, path: [], offset: 0 })
    }
    return null
  }
  return root
}

/** True when the text has more UTF-8 bytes than `limit`; encodes only when the length leaves it open. */
const isLargerThan = (text: string, limit: number): boolean =>
  text.length > limit || (text.length * 3 > limit && new TextEncoder().encode(text).length > limit)

/** The first node over the limit. */
function nodeBeyond(events: readonly Event[], limit: number): Event | undefined {
  if (events.length <= limit) return undefined
  let nodes = 0
  return events.find((event) => {
    nodes += event.type === EVENT_ID.POP || event.type === EVENT_ID.DOCUMENT ? 0 : 1
    return nodes > limit
  })
}

function addSyntaxProblem(error: unknown, text: string, limits: DagLimits, problems: ProblemList): void {
  const isKnown = error instanceof YAMLException
  const reason = isKnown ? error.reason : messageOf(error)
  const offset = isKnown ? (error.mark?.position ?? 0) : 0
  const unquoted = unquotedValueAt(text, offset)
  const stray = strayCharacterBefore(text, offset)
  if (reason.startsWith('nesting exceeded')) {
    const message = `the document nests deeper than ${limits.depth} levels`
    problems.add({ code: 'too_deep', message, path: [], offset })
  } else if (stray !== null) {
    const message = `this is not YAML: ${stray.advice}`
    problems.add({ code: 'yaml_syntax', message, path: [], offset: stray.at })
  } else if (unquoted !== null) {
    const { value, at, reason: cause } = unquoted
    const suggestion = `'${value.replaceAll("'", "''")}'`
    const message = `this is not YAML: ${cause}; put the value in quotes: ${suggestion}`
    problems.add({ code: 'yaml_syntax', message, path: [], offset: at, suggestion })
  } else {
    const message = `this is not YAML: ${reason}; check the indentation, quotes and brackets here and just before`
    problems.add({ code: 'yaml_syntax', message, path: [], offset })
  }
}

const strays: readonly { readonly pattern: RegExp; readonly advice: string }[] = [
  // Web pages, chats and word processors put it where a blank was typed.
  {
    pattern: /^[^'"#\n\r]*?:(?=[\u00a0\u2000-\u200a\u202f\u3000])/m,
    advice:
      'the space after this colon is not a regular space (it may have been copied from a web page); retype it',
  },
  { pattern: /^[^'"#:\n\r]*(?=\uff1a)/m, advice: 'this is a full-width colon (：); type : and a space' },
  {
    pattern: /^(?=```)/m,
    advice: 'remove the lines with ```, which are Markdown and not part of the document',
  },
]

/** A character before `offset` that looks right and breaks the syntax; null when there is none. */
function strayCharacterBefore(
  source: string,
  offset: number,
): { readonly at: number; readonly advice: string } | null {
  const read = source.slice(0, offset + 3)
  for (const { pattern, advice } of strays) {
    const match = pattern.exec(read)
    if (match !== null) return { at: match.index + match[0].length, advice }
  }
  return null
}

/** A key or a dash, then a plain value up to a comment. */
const valueOfLine = /^(\s*(?:- +)*(?:[^\s:#'"[{][^:#'"[{]*: +)?)([^\s'"[{|>#].*?)(?:\s+#.*|\s*)$/
const longestValue = 200

/**
 * The value that a syntax error is about, where all that it lacks is quotes: cron expressions (`* * * * *`), `@daily`,
 * and texts with a colon in them. Null: the error is another one.
 */
function unquotedValueAt(
  source: string,
  offset: number,
): { readonly value: string; readonly at: number; readonly reason: string } | null {
  const start = source.lastIndexOf('\n', offset - 1) + 1
  const end = source.indexOf('\n', offset)
  const line = source.slice(start, end < 0 ? undefined : end)
  if (line.length > longestValue) return null
  const [, before = '', value = ''] = valueOfLine.exec(line) ?? []
  const at = start + before.length
  const [first = ''] = value
  // Without a key or a dash before it, the line is not one with a value.
  if (before.trim() === '' || value === '') return null
  if ('*@%`'.includes(first)) return { value, at, reason: `a value must not begin with ${first}` }
  return value.includes(': ')
    ? { value, at, reason: 'a value must not contain a colon followed by a space' }
    : null
}
