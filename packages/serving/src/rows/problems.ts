import type { ProblemView } from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import { fieldProblem, invalidInput } from '@celeriac/runtime/http'

/** More are not told: whoever sends thousands of wrong values has one fault, not thousands. */
const mostProblems = 20

/** Problems of one request, told all at once. */
export class Problems {
  readonly #found: ProblemView[] = []
  #count = 0
  #isMisfit = false

  /** `path`: `inputs[0].data[3]`. */
  add(path: string, message: string): void {
    this.#count += 1
    if (this.#found.length < mostProblems) this.#found.push(fieldProblem(path, message))
  }

  /** What is well-formed, but has other columns than the model: the status of the answer is that of rows that do not fit. */
  addMisfit(path: string, message: string): void {
    this.#isMisfit = true
    this.add(path, message)
  }

  get count(): number {
    return this.#count
  }

  /** Whether no more need be looked for. */
  get isFull(): boolean {
    return this.#count >= mostProblems
  }

  /** Throws VALIDATION_BODY_INVALID when there are any; VALIDATION_ROW_INVALID when one is of columns. */
  throwIfAny(message: string): void {
    if (this.#count === 0) return
    const error = invalidInput(message, this.#found)
    throw this.#isMisfit ? new AppError('VALIDATION_ROW_INVALID', message, { details: error.details }) : error
  }
}
