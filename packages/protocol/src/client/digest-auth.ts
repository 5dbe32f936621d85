import { base64Encode } from '../platform/base64.ts'
import { type Platform, purePlatform } from '../platform/platform.ts'

/**
 * Returns the ACL id of the digest scheme for `user:password`: the user, a colon and the Base64 SHA-1 hash of the whole text. The user
 * is the text before the first colon, or the whole text if it has no colon.
 */
export function digestId(userAndPassword: string, platform: Platform = purePlatform): string {
  const user = userAndPassword.split(':', 1)[0]!
  return `${user}:${base64Encode(platform.sha1(platform.utf8Encode(userAndPassword)))}`
}
