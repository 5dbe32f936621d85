/** ACLs as zkCli writes them: `scheme:id:cdrwa`, separated by commas. */
import type { Acl } from '@quorate/client'
import { permLetters, permsText } from '@quorate/client/nodes/perms-text'
import { CommandError } from './command-error.ts'

/**
 * Ignores empty entries and white space among the permissions, which scripts leave when they build a list.
 *
 * Compatibility: zkCli ends an entry at every comma, even within a certificate subject, and applies the entries that it can read. Here a
 * subject stays whole, and one invalid entry fails the list.
 * @throws CommandError
 */
export function parseAcl(text: string): readonly Acl[] {
  if (isBlank(text))
    throw new CommandError(`The ACL "${text}" has no entry of the form scheme:id:perm`)
  return entriesOf(text).map((entry) => {
    const first = entry.indexOf(':')
    const last = entry.lastIndexOf(':')
    if (first === last) throw new CommandError(`${entry} does not have the form scheme:id:perm`)
    const id = { scheme: entry.slice(0, first), id: entry.slice(first + 1, last) }
    return { perms: parsePerms(entry.slice(last + 1)), id }
  })
}

/** Reads the last words of a shell command. Ignoring a second word would apply a part of what the user typed. */
export function parseAclWords([text, ...surplus]: readonly string[]): readonly Acl[] {
  if (surplus.every(isBlank)) return parseAcl(text!)
  throw new CommandError(
    `Expected one ACL, but found ${surplus.length + 1} words. Separate entries with commas, and quote text that contains spaces.`,
  )
}

/** Reads the value of `--acl`. */
export function readAclOption(text: string): readonly Acl[] {
  try {
    return parseAcl(text)
  } catch (cause) {
    const advice = 'Expected entries such as world:anyone:r or x509:CN=app,O=Example:cdrwa'
    throw new Error(`Invalid --acl: ${(cause as Error).message}. ${advice}`, { cause })
  }
}

export function aclLines(acl: readonly Acl[]): readonly string[] {
  return acl.flatMap(({ perms, id }) => [`'${id.scheme},'${id.id}`, `: ${permsText(perms)}`])
}

function entriesOf(text: string): readonly string[] {
  const entries: string[] = []
  for (const piece of text.split(','))
    entries.push(
      continuesSubject(entries.at(-1) ?? '', piece) ? `${entries.pop()},${piece}` : piece,
    )
  return entries.filter((entry) => !isBlank(entry))
}

function isBlank(text: string): boolean {
  return /^[\s,]*$/.test(text)
}

/** In a distinguished name (RFC 2253), a comma is escaped, is quoted, or precedes an attribute such as `O=`. No scheme has an equals sign. */
function continuesSubject(entry: string, piece: string): boolean {
  const firstAttribute = attributeOf(entry.slice(entry.indexOf(':') + 1))
  if (firstAttribute === undefined) return false
  if (/\\$|="[^"]*$/.test(entry.replaceAll(/\\./g, '_'))) return true
  const attribute = attributeOf(piece)
  // `x509:CN=a:r,CN=b:r` is a list whose second entry lacks its scheme.
  return attribute !== undefined && !(attribute === firstAttribute && /:[cdrwa\s]+$/.test(entry))
}

function attributeOf(text: string): string | undefined {
  return /^ *([\w.-]+) *=/.exec(text)?.[1]
}

function parsePerms(text: string): number {
  let perms = 0
  for (const letter of text.replaceAll(/\s/g, '')) {
    const bit = permLetters.find(([known]) => known === letter)?.[1]
    if (bit === undefined) throw new CommandError(`Unknown perm type: ${letter}`)
    perms |= bit
  }
  return perms
}
