import type { Placeholder } from '@celeriac/core'

type Place = Placeholder['place']

/** Stands for a reference while a text is taken apart. */
export const mark = '\uFFFC'

export const markReferences = (written: readonly string[]): string =>
  written.map((piece) => piece.replaceAll(mark, '_')).join(mark)

/**
 * Tells the place of each reference in a text that is no code, given what is written around the references. Nothing
 * declares the argument of a task to be a path, so every word with a slash counts as one.
 */
export function placesInText(written: readonly string[]): Place[] {
  const text = markReferences(written)
  if (text === mark) return ['whole']
  // A text that begins with a path may be one with spaces in it.
  return (/^\S*[/\\]/.test(text) ? [text] : text.split(/\s/)).flatMap(placesInWord)
}

function placesInWord(word: string): Place[] {
  const isPath = /[/\\]/.test(word)
  const host = /(?<!file):\/\/[^/?#]*/i.exec(word)
  const query = /\?\S*/.exec(word)
  return [...word.matchAll(new RegExp(mark, 'g'))].map(({ index }) => {
    if (!isPath) return 'text'
    if (covers(host, index)) return 'host'
    return covers(query, index) ? 'url_query' : 'path'
  })
}

const covers = (match: RegExpExecArray | null, index: number): boolean =>
  match !== null && index >= match.index && index < match.index + match[0].length
