/** Looks for the names of steps in source text. Bundlers rename variables and functions, but keep strings. */
import type { SourceFile } from './source-files.ts'

const quotes = ["'", '"', '`']
const stepCalls = /\b(?:step|sleep|waitFor|call)\(\s*(['"`])(.{1,255}?)\1\s*[,)]/g
/** These find the fixed ends of computed names, such as `mail:${id}` or `id + ':mail'`. */
const prefixes = [/`([^`$\n]{1,100})\$\{/g, /['"]([^'"\n]{1,100})['"]\s*\+/g]
const suffixes = [/\}([^`$\n]{1,100})`/g, /\+\s*['"]([^'"\n]{1,100})['"]/g]
/** Matches the text before the first string among a call's arguments, such as `runStep(ctx, `. */
const callStart = /([\w$]+)\((?:[^()[\]{}'"`]*,)?\s*$/
const longestCallStart = 200
const letter = /\p{L}/u
const twoLetters = /^\p{L}{2}/u

export class SourceNames {
  readonly #files: readonly SourceFile[]
  readonly #matches = new Map<RegExp, ReadonlySet<string>>()

  constructor(files: readonly SourceFile[]) {
    this.#files = files
  }

  hasString(name: string): boolean {
    return this.#files.some(({ text }) => quotes.some((quote) => text.includes(quote + name + quote)))
  }

  /** Tells whether the name stands in a call such as `ctx.step('charge', …)`. */
  hasStep(name: string): boolean {
    return this.#findAll(stepCalls).has(name)
  }

  /** Lists the functions that get the name as their first string, as in `runStep(ctx, 'charge', …)`. */
  listCallees(name: string): readonly string[] {
    const callees: string[] = []
    for (const { text } of this.#files)
      for (const literal of quotes.map((quote) => quote + name + quote))
        for (let at = text.indexOf(literal); at >= 0; at = text.indexOf(literal, at + 1)) {
          const [, callee] = callStart.exec(text.slice(Math.max(0, at - longestCallStart), at)) ?? []
          if (callee !== undefined) callees.push(callee)
        }
    return callees
  }

  /** Lists the fixed beginnings and ends from which the code may compute this name. */
  listPatterns(name: string): readonly string[] {
    const isIn = (patterns: readonly RegExp[], part: string): boolean =>
      letter.test(part) && patterns.some((pattern) => this.#findAll(pattern).has(part))
    const found: string[] = []
    for (let at = 1; at < name.length; at++) {
      if (twoLetters.test(name.slice(at - 1))) continue
      if (isIn(prefixes, name.slice(0, at))) found.push(`${name.slice(0, at)}*`)
      if (isIn(suffixes, name.slice(at))) found.push(`*${name.slice(at)}`)
    }
    return found
  }

  #findAll(pattern: RegExp): ReadonlySet<string> {
    const found =
      this.#matches.get(pattern) ??
      new Set(
        this.#files.flatMap(({ text }) => [...text.matchAll(pattern)].map((match) => match.at(-1) ?? '')),
      )
    this.#matches.set(pattern, found)
    return found
  }
}
