/**
 * The `--acl` option of the commands that create nodes. A command declares `acl: aclOption()`. `sessionArgumentsOf` then makes it the
 * `defaultAcl` of the command's session.
 */
import type { Acl } from '@quorate/client'
import type { TextOption } from '../arguments/syntax.ts'
import { readAclOption } from '../shell/acl-text.ts'

export type AclOption = TextOption & {
  readonly multiple: true
  readonly read: typeof readAclOption
}

export interface AclValues {
  readonly acl?: readonly (Acl | readonly Acl[])[] | undefined
}

export function aclOption(
  help = 'the ACL of new nodes, as scheme:id:cdrwa separated by commas (default: open to all)',
): AclOption {
  return { value: 'ACL', multiple: true, read: readAclOption, help }
}

/** The entries of every `--acl` on the command line, or undefined if there is none. */
export function aclOf({ acl = [] }: AclValues): readonly Acl[] | undefined {
  return acl.length === 0 ? undefined : acl.flat()
}
