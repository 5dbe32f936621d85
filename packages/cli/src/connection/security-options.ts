/** The credentials that a command's connection options result in. */
import type { KerberosOptions, SaslCredentials, TlsOptions } from '@quorate/client'

export type SaslLogin = SaslCredentials | { readonly kerberos: KerberosOptions }

/** The stores as PEM text. */
export interface LoadedTls extends Omit<TlsOptions, 'ca' | 'cert' | 'key' | 'pfx'> {
  readonly ca?: string[]
  readonly cert?: string
  readonly key?: string
}

/** Plain data, so that it can be sent to a worker thread. It holds secrets. */
export interface ConnectionSecurity {
  readonly tls?: LoadedTls
  readonly sasl?: SaslLogin
  /** `user:password`. It is not a client option: send it with `addAuth`. */
  readonly digest?: string
}
