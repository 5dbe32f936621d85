/** The permissions of an ACL entry as zkCli writes them, such as `cdrwa`. */
import { Perms } from '@quorate/protocol/client/acl'

export const permLetters: readonly (readonly [string, number])[] = [
  ['c', Perms.create],
  ['d', Perms.delete],
  ['r', Perms.read],
  ['w', Perms.write],
  ['a', Perms.admin],
]

export function permsText(perms: number): string {
  let text = ''
  for (const [letter, bit] of permLetters) if ((perms & bit) !== 0) text += letter
  return text
}
