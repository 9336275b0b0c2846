/** The exponent is that of `cost`. Further figures are printed beside it. */
export type Figures = { readonly cost: number } & Readonly<Record<string, number>>

export interface Surroundings {
  /** The built checkout that is measured, for subjects that start workers or clients. */
  readonly checkout: string
  /** Registers a clean-up. They run in reverse order when the subject is done, also after a failure. */
  readonly defer: (cleanUp: () => unknown) => void
}

/** Something that grows. Each file in `subjects/` exports one as `subject`, and the file's name is its name. */
export interface GrowthSubject {
  /** What a size counts, such as `workers`. */
  readonly of: string
  /** What the cost is, with its unit. It is the total for a size, so that linear growth has the exponent 1. */
  readonly cost: string
  readonly sizes: readonly [number, number, number]
  /** Sets up what all sizes share. The function that it gives is called once for each size, the smallest first. */
  prepare(surroundings: Surroundings): Promise<(size: number) => Promise<Figures>>
}
