/** Cuts a JSON array into the texts of its items while it arrives. Parsing them is left to the caller. */
import { datasetMalformed } from '../problems/line-problem.ts'

export interface JsonText {
  readonly text: string
  /** The line on which it starts. */
  readonly line: number
}

const fault = (line: number, message: string) => datasetMalformed([{ line, message }])

/** The text must start with `[`, after any blanks. Throws VALIDATION_DATASET_MALFORMED. */
export async function* splitArray(
  pieces: AsyncIterable<string>,
  longestItem: number,
): AsyncGenerator<JsonText[]> {
  let [line, depth] = [1, 0]
  let state: 'first' | 'later' | 'ended' = 'first'
  let item = null as { text: string; line: number } | null
  let [isInString, isEscaped] = [false, false]
  for await (const piece of pieces) {
    const items: JsonText[] = []
    let from = 0
    for (let at = 0; at < piece.length; at++) {
      const sign = piece.charAt(at)
      if (sign === '\n') line++
      if (isInString) {
        isInString = isEscaped || sign !== '"'
        isEscaped = !isEscaped && sign === '\\'
      } else if (sign <= ' ') continue
      else if (state === 'ended') throw fault(line, 'there is more text after the end of the array')
      else if (depth === 0) depth = 1
      else if (depth === 1 && (sign === ',' || sign === ']')) {
        if (item !== null) items.push({ ...item, text: item.text + piece.slice(from, at) })
        else if (sign === ',' || state === 'later') throw fault(line, `an item is missing before "${sign}"`)
        item = null
        state = sign === ']' ? 'ended' : 'later'
      } else {
        if (item === null) [item, from] = [{ text: '', line }, at]
        if (sign === '{' || sign === '[') depth++
        else if ((sign === '}' || sign === ']') && depth > 1) depth--
        else isInString = sign === '"'
      }
    }
    yield items
    if (item !== null && (item.text += piece.slice(from)).length > longestItem)
      throw fault(item.line, `the item is longer than ${longestItem} characters`)
  }
  if (state !== 'ended') throw fault(item?.line ?? line, 'the array is not closed; is the file cut off?')
}
