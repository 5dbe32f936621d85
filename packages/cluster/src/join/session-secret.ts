/**
 * The secret from which an ensemble derives its session passwords, as the join protocol hands it to a new member. A server is
 * admitted only if clients can move between it and the member that admits it.
 */

/** The steps from computed passwords to secret ones. Servers on neighbouring steps accept each other's passwords. */
export const sessionProtections = ['off', 'accept', 'issue', 'require'] as const
export type SessionProtection = (typeof sessionProtections)[number]

export interface SessionSecret {
  readonly protection: SessionProtection
  /** 32 bytes in hexadecimal. */
  readonly key: string
}

/** What a server's own configuration fixes. It takes the rest from the ensemble. */
export interface SessionTerms {
  readonly protection?: SessionProtection | undefined
  /** A MAC of a constant, which identifies the key without revealing it. */
  readonly keyId?: string | undefined
}

/**
 * Why clients could not move between a member and a server that asks to join, if they could not.
 * @param joiner undefined for a release that knows only computed passwords
 */
export function sessionConflict(
  { protection = 'off', keyId }: SessionTerms,
  joiner: SessionTerms | undefined,
): string | undefined {
  const wanted = joiner === undefined ? 'off' : (joiner.protection ?? protection)
  if (Math.abs(sessionProtections.indexOf(wanted) - sessionProtections.indexOf(protection)) > 1) {
    const found = `The ensemble has quorate.sessionProtection=${protection}`
    return joiner === undefined
      ? `${found}, which this release does not support. Upgrade this server.`
      : `${found}, and this server has ${wanted}, so clients would lose their sessions. Use the ensemble's value.`
  }
  if (protection === 'off' || wanted === 'off' || (joiner?.keyId ?? keyId) === keyId)
    return undefined
  return "This server's quorate.sessionSecretFile differs from the ensemble's, so clients would lose their sessions. Remove the setting to receive the ensemble's."
}
