/** What the readers of the three store formats return and throw. */
import type { KeyObject, X509Certificate } from 'node:crypto'
import type { Anchor } from '@quorate/client/node/certificates/anchor'

export interface StoreContents {
  /** Empty if the file is read as a trust store. */
  readonly keys: readonly KeyObject[]
  /** In a key store, all certificates. In a trust store, those that Java would trust. */
  readonly certificates: readonly X509Certificate[]
  /** The certificates with their trust settings, if the format has any. */
  readonly anchors?: readonly Anchor[]
  /** The labels of the PEM blocks that were not read. */
  readonly skippedLabels?: readonly string[]
}

export interface StoreRequest {
  readonly use: 'key' | 'trust'
  /** Empty if none is configured. */
  readonly password: string
}

/** The message completes the sentence "Cannot use FILE: …". It never quotes the file, which may hold secrets. */
export class StoreError extends Error {
  override readonly name = 'StoreError'
  /** Set if the same file will become usable at this time. */
  readonly usableAtMs: number | undefined

  constructor(message: string, usableAtMs?: number) {
    super(message)
    this.usableAtMs = usableAtMs
  }
}

export function damagedStore(): StoreError {
  return new StoreError('the file is damaged or incomplete. Replace it.')
}

export class PasswordError extends StoreError {}

export function wrongPassword(password: string): StoreError {
  return new PasswordError(
    password === ''
      ? 'the file needs a password, and none is set. Set its password or passwordPath key.'
      : 'the password is wrong, or the file is damaged. Check its password or passwordPath key.',
  )
}
