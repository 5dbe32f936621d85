/** A failure with a stable code. Each subclass sets its own `name`. */
export abstract class CodedError<Code extends string> extends Error {
  readonly code: Code

  constructor(code: Code, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}

/** Makes `instanceof` accept the errors of every copy of a class. A program can have two copies, its own and the test kit's. */
export function recogniseCopies(type: { readonly prototype: Error }, name: string): void {
  const brand = Symbol.for(`quorate.${name}`)
  Object.defineProperty(type.prototype, brand, { value: true })
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, error: unknown): boolean {
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, error)
      return typeof error === 'object' && error !== null && brand in error
    },
  })
}
