import type { LogLine } from '@celeriac/core'

/** The random end of an attempt id is enough to tell attempts apart, and keeps the lines short. */
export const attemptTag = (attemptId: string): string => attemptId.slice(-8)

/**
 * Encoded log lines that wait for their write. Lines beyond its size are dropped, and a line says how many. Lines of the
 * stream `system` are never dropped: they say what else was left out.
 */
export class LineBuffer {
  readonly #maxCharacters: number
  readonly #tag: string | undefined
  readonly #medium: string
  #lines: string[] = []
  #characters = 0
  #dropped = 0

  constructor(maxCharacters: number, attemptId: string | undefined, medium: 'disk' | 'artifact store') {
    this.#maxCharacters = maxCharacters
    this.#tag = attemptId === undefined ? undefined : attemptTag(attemptId)
    this.#medium = medium
  }

  get isEmpty(): boolean {
    return this.#lines.length === 0
  }

  /** From 0 to 1. */
  get fill(): number {
    return this.#characters / this.#maxCharacters
  }

  add(lines: readonly LogLine[]): void {
    for (const line of lines) {
      const encoded = this.#encode(line)
      if (line.stream !== 'system' && this.#characters + encoded.length > this.#maxCharacters) {
        this.#dropped += 1
        continue
      }
      this.#lines.push(encoded)
      this.#characters += encoded.length
    }
  }

  take(): string {
    if (this.#dropped > 0) {
      const text = `${this.#dropped} lines were dropped: the ${this.#medium} could not keep up`
      this.#lines.push(this.#encode({ at: Date.now(), stream: 'system', text }))
    }
    const text = this.#lines.join('')
    this.#lines = []
    this.#characters = 0
    this.#dropped = 0
    return text
  }

  #encode({ at, stream, text }: LogLine): string {
    return `${JSON.stringify({ at, stream, text, tag: this.#tag })}\n`
  }
}
