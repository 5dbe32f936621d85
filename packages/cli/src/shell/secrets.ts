/** Recognises lines that may contain a credential, including mistyped ones, so that they are neither shown again nor stored. */

const credentialPatterns: readonly RegExp[] = [
  /add[-_ ]?auth/i,
  // The arguments of addauth after a misspelt command name.
  /(?:^|\s)digest\s+["']?[^\s:]{0,256}:/i,
  // An ACL entry with a password or its hash.
  /\b(?:auth|digest):[^\s:,]{0,256}:[^\s:,]{1,256}:/i,
  // `user:password` in place of a command.
  /^\s*[^\s:#]+:/,
]

export function mayContainSecret(line: string): boolean {
  return credentialPatterns.some((pattern) => pattern.test(line))
}

/** The line for display. If it may contain a credential, only a leading command name is kept. */
export function withoutSecret(line: string): string {
  if (!mayContainSecret(line)) return line
  return `${/^\s*[A-Za-z]+\s/.exec(line)?.[0] ?? ''}***`
}
