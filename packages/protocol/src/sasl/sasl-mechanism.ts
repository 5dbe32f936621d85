/** The two sides of a SASL exchange (RFC 4422), independent of the mechanism and of the port that carries the tokens. */

/** The server's answer to one token. */
export type SaslStep =
  | { readonly isComplete: false; readonly token: Uint8Array }
  | {
      readonly isComplete: true
      /** The last token for the client, if the mechanism has one. */
      readonly token: Uint8Array | null
      /** The name that the client has proved. A client cannot ask to act as another user. */
      readonly authorizationId: string
      /** Which of the keys from `keysOf` has matched. */
      readonly keyIndex?: number
      /** For a login that is delayed: whether its password has been replaced since this step. Default: never. */
      readonly isOutdated?: () => boolean
    }

/** The server's side of one exchange. It is not used again after it has completed or thrown. */
export interface SaslServer {
  /**
   * @param keysOf the DIGEST-MD5 keys of a user, in hexadecimal digits. If it returns any list, that replaces the user's password.
   * @throws Error if the client is refused. The message is for the server's log and contains no secret.
   */
  evaluate(token: Uint8Array, keysOf?: (name: string) => readonly string[] | undefined): SaslStep
  /** Releases native resources. It may be called at any time, and more than once. */
  dispose?(): void
}

/** The client's side of one exchange. */
export interface SaslClient {
  /** Whether the client has sent its last token and has verified the server. */
  readonly isComplete: boolean
  /**
   * The first call takes an empty challenge and returns the initial response, which is empty for DIGEST-MD5.
   * @returns the next token, or null if there is nothing more to send
   * @throws Error if the server is refused
   */
  evaluate(challenge: Uint8Array): Uint8Array | null | Promise<Uint8Array | null>
  /** Releases native resources. It may be called at any time, and more than once. */
  dispose?(): void
}
