/**
 * The command that runs a worker and the application that it loads can be two installations of the package, each with its
 * own classes. This makes `instanceof` accept the instances of every copy's class of this name. Subclasses are unaffected.
 */
export function shareClass(name: string, shared: { readonly prototype: object }): void {
  const brand = Symbol.for(`celeriac.${name}`)
  Object.defineProperty(shared.prototype, brand, { value: true })
  Object.defineProperty(shared, Symbol.hasInstance, {
    value(this: object, value: unknown): boolean {
      if (this !== shared) return Function.prototype[Symbol.hasInstance].call(this, value)
      return typeof value === 'object' && value !== null && brand in value
    },
  })
}
