/** The credentials that a command's connection options result in. */
import type { KerberosOptions, SaslCredentials, TlsOptions } from '@quorate/client'

export type SaslLogin = SaslCredentials | { readonly kerberos: KerberosOptions }

/** The stores as PEM text. */
export interface LoadedTls extends Omit<TlsOptions, 'ca' | 'cert' | 'key' | 'pfx'> {
  readonly ca?: string[]
  readonly cert?: string
  readonly key?: string
}

export interface PasswordFile {
  readonly path: string
  /** Returns the current password. */
  readonly read: () => string
}

/** It holds secrets. Without the password files, it is plain data that can be sent to a worker thread. */
export interface ConnectionSecurity {
  readonly tls?: LoadedTls
  readonly sasl?: SaslLogin
  /** `user:password`, as it was at the start. Send `currentDigest` instead. */
  readonly digest?: string
  readonly saslFile?: PasswordFile
  readonly digestFile?: PasswordFile
}
