import { invisibleCharacterIn } from './invisible-characters.ts'

const longestName = 200
const controlCharacter = /\p{Cc}/u

/** What is wrong with the name of a DAG, wherever it comes from; null: nothing. */
export function dagNameFault(name: string): string | null {
  if (name.trim() === '' || name.length > longestName || controlCharacter.test(name))
    return `must have 1 to ${longestName} characters, none of them a control character`
  const unseen = invisibleCharacterIn(name)
  return unseen === null ? null : `must not contain the invisible character ${unseen}; retype the name`
}
