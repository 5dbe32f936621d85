/** Keeps passwords out of messages, including passwords that a typing mistake has moved into another key or value. */

export const hidden = '<hidden>'

const secretWord = 'passw(?:or)?d|passphrase|secret|superDigest|credentials?'
const secretName = new RegExp(`${secretWord}|pwd|traces.endpoint`, 'i')
/** Text after a word such as "password" in a key name is treated as a password whose "=" is missing. */
const afterSecretWord = new RegExp(`(${secretWord})(?!(?:Path|File)?$)[^]*`, 'i')
/** A colon before a port number ends a host name, such as `zk-secret:2888`. */
const separator = String.raw`\s*(?:=|:(?!\d{1,5}(?![^\s:;|,/")])))\s*`
const secretAssignment = new RegExp(`((?:${secretWord})${separator})(?!${hidden})\\S+`, 'gi')
const secretToEnd = new RegExp(`((?:${secretWord})${separator})[^]+`, 'i')

export function isSecretName(name: string): boolean {
  return secretName.test(name)
}

/** A name that is not in the table of keys, as a message may show it. */
export function shownName(name: string): string {
  return name.replace(afterSecretWord, '$1…').slice(0, 120)
}

/** Whether a line with a password has been joined to this value, by a missing line break or a trailing backslash. */
export function containsSecret(value: string): boolean {
  return value.search(secretAssignment) !== -1
}

/** Hides everything after the password key of a line that was joined to this value, because a password may contain spaces. */
export function withoutJoinedSecret(value: string): string {
  return value.replace(secretToEnd, `$1${hidden}`)
}

/** Hides the value of any password key in a message. This is only a safety net: messages should not contain secrets to begin with. */
export function withoutSecrets(message: string): string {
  return message.replace(secretAssignment, `$1${hidden}`)
}
