/** Makes a value once for all who ask. When that fails, the next one who asks tries again. */
export class OnFirstUse<Value> {
  readonly #make: () => Promise<Value>
  #value: Promise<Value> | null = null

  constructor(make: () => Promise<Value>) {
    this.#make = make
  }

  get isUsed(): boolean {
    return this.#value !== null
  }

  get(): Promise<Value> {
    const value: Promise<Value> = (this.#value ??= this.#make().catch((error: unknown) => {
      if (this.#value === value) this.#value = null
      throw error
    }))
    return value
  }

  /** Forgets the value and hands it over to be stopped. It is null when nobody has asked. */
  take(): Promise<Value> | null {
    const value = this.#value
    this.#value = null
    return value
  }
}
