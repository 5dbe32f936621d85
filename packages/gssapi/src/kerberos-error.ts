/** The error of every Kerberos operation. */

export type KerberosErrorCode =
  /** The package `koffi` or the system's MIT Kerberos library cannot be loaded. */
  | 'KERBEROS_UNAVAILABLE'
  /** A Kerberos login failed, or a token was refused. */
  | 'KERBEROS_FAILED'

const brand = Symbol.for('quorate.KerberosError')

export class KerberosError extends Error {
  override readonly name = 'KerberosError'
  readonly code: KerberosErrorCode

  constructor(message: string, code: KerberosErrorCode = 'KERBEROS_FAILED', cause?: unknown) {
    super(message, cause === undefined ? {} : { cause })
    this.code = code
  }

  // The client's package has its own copy of this class.
  static {
    Object.defineProperty(this.prototype, brand, { value: true })
    Object.defineProperty(this, Symbol.hasInstance, {
      value(this: unknown, error: unknown): boolean {
        if (this !== KerberosError) return Function.prototype[Symbol.hasInstance].call(this, error)
        return typeof error === 'object' && error !== null && brand in error
      },
    })
  }
}
