/** Maps the names that a handler asks for to those in its journal, across renames and their rollbacks. */

/** Maps each former name to the new one, or to null. Names that end in `*` stand for all with that beginning. */
export type FormerSteps = Readonly<Record<string, string | null>>

function translate(name: string, from: string, to: string): readonly string[] {
  if (!from.endsWith('*')) return name === from ? [to] : []
  return name.startsWith(from.slice(0, -1)) ? [to.slice(0, -1) + name.slice(from.length - 1)] : []
}

export class StepNames {
  readonly #declared: readonly (readonly [string, string | null])[]
  /** The journal lists the former name of each renamed step, for code that lacks the declaration. */
  readonly #formerNames = new Map<string, string>()
  readonly #unnoted: [string, string][] = []

  constructor(declared: FormerSteps = {}) {
    this.#declared = Object.entries(declared)
  }

  begin(renamed: Iterable<readonly [string, string]> = []): void {
    for (const [name, former] of renamed) this.#formerNames.set(name, former)
  }

  isFormer(name: string): boolean {
    return this.#declared.some(([former]) => translate(name, former, former).length > 0)
  }

  /** Gives the name under which the step is recorded, or else its own. */
  resolve(name: string, isRecorded: (name: string) => boolean): string {
    if (this.#declared.length + this.#formerNames.size === 0 || isRecorded(name)) return name
    const aliases = new Set([name])
    for (const alias of aliases) {
      for (const former of this.#declared.flatMap(([from, to]) =>
        to === null ? [] : translate(alias, to, from),
      )) {
        if (!this.#formerNames.has(alias)) this.#note(alias, former)
        aliases.add(former)
      }
      for (const pair of this.#formerNames) if (pair.includes(alias)) aliases.add(pair[0]).add(pair[1])
    }
    return [...aliases].find(isRecorded) ?? name
  }

  /** A step's idempotency key comes from its first name, so that a rename does not change it. */
  findOriginal(name: string): string {
    if (!this.#formerNames.has(name)) return name
    const names = new Set([name])
    for (const each of names) names.add(this.#formerNames.get(each) ?? each)
    return [...names].at(-1) ?? name
  }

  takeUnnoted(): readonly (readonly [string, string])[] {
    return this.#unnoted.splice(0)
  }

  #note(name: string, former: string): void {
    this.#formerNames.set(name, former)
    this.#unnoted.push([name, former])
  }
}
