import type { JsonObject } from '@celeriac/core'
import type { YamlNode } from '@celeriac/dag'
import { load, YAMLException } from 'js-yaml'
import { isEqual } from '../document/json.ts'
import { changeText, readText, type TextDocument } from '../document/text-document.ts'
import { mapThree, mergeLines, type Three } from './merge-lines.ts'

/** Writes the merged data with the comments and the formatting of both sides. The merge of lines decides no value. */
export function writeMerged(texts: Three<TextDocument>, data: JsonObject): string {
  const lines = mergeLines(
    mapThree(texts, ({ text }) => text),
    ({ base, mine, theirs }) => (base.length === 0 ? [...mine, ...theirs] : theirs),
  )
  let { document } = changeText(readWithoutDuplicates(lines) ?? texts.theirs, data)
  const { base, mine, theirs } = mapThree(texts, findComments)
  const kept = findComments(document)
  for (const [comment, anchor] of new Map([...mine, ...theirs])) {
    const isDeleted = base.has(comment) && !(mine.has(comment) && theirs.has(comment))
    if (!isDeleted && !kept.has(comment)) document = insertComment(document, comment, anchor)
  }
  return document.text
}

/** Drops the second copy of each key that both sides have added, which `readText` alone would pass over. */
function readWithoutDuplicates(text: string): TextDocument | null {
  try {
    load(text)
  } catch (error) {
    const isDuplicate = error instanceof YAMLException && error.reason === 'duplicated mapping key'
    const shorter = isDuplicate && error.mark ? dropEntry(text, error.mark.line) : text
    return shorter === text ? null : readWithoutDuplicates(shorter)
  }
  const read = readText(text)
  return read.ok ? read.document : null
}

/** Removes a key's line and the block below it. A list may be indented no further than its key. */
function dropEntry(text: string, line: number): string {
  const lines = text.split('\n')
  const indent = lines[line]?.search(/\S/) ?? 0
  let end = line + 1
  for (const [at, each] of lines.entries()) {
    if (at <= line || /^\s*(?:#|$)/.test(each)) continue
    if (each.search(/[^ -]|$/) <= indent) break
    end = at + 1
  }
  return lines.toSpliced(line, end - line).join('\n')
}

function listScalars(node: YamlNode): YamlNode[] {
  if (node.kind === 'mapping') return [...node.entries.values()].flatMap((entry) => listScalars(entry.node))
  return node.kind === 'sequence' ? node.items.flatMap(listScalars) : [node]
}

/** The indented key that a comment stands beside or above. */
interface Anchor {
  readonly key: string
  readonly isBeside: boolean
}

/** A `#` inside code is part of a value. */
function findComments({ text, root }: TextDocument): Map<string, Anchor> {
  const isValue = new Uint8Array(text.length)
  for (const { start, end } of root === null ? [] : listScalars(root)) isValue.fill(1, start, end)
  const comments = new Map<string, Anchor>()
  const pattern = /(?<!\S)#.*/g
  for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
    if (isValue[match.index] === 1) pattern.lastIndex = match.index + 1
    else {
      const rest = text.slice(text.lastIndexOf('\n', match.index) + 1)
      comments.set(match[0], {
        isBeside: !/^\s*#/.test(rest),
        key: /^ *[^\s#][^:\n]*:?/m.exec(rest)?.[0] ?? '',
      })
    }
  }
  return comments
}

/** Puts a comment back at its key if that is unambiguous, or else at the top. */
function insertComment(document: TextDocument, comment: string, { key, isBeside }: Anchor): TextDocument {
  const mark = document.text.startsWith('\uFEFF') ? '\uFEFF' : ''
  const lineBreak = document.text.includes('\r\n') ? '\r\n' : '\n'
  const lines = document.text.slice(mark.length).split(lineBreak)
  const [line, another] = lines.filter((each) => each.startsWith(key))
  const candidates = [[comment, ...lines]]
  if (line !== undefined && another === undefined) {
    const at = lines.indexOf(line)
    candidates.unshift(lines.toSpliced(at, 0, line.replace(/\S.*/, '') + comment))
    if (isBeside && !line.includes('#')) candidates.unshift(lines.with(at, `${line} ${comment}`))
  }
  for (const candidate of candidates) {
    const read = readText(mark + candidate.join(lineBreak))
    if (read.ok && isEqual(read.document.data, document.data)) return read.document
  }
  return document
}
