import { createHash } from 'node:crypto'
import { digestId } from '@quorate/protocol/client/digest-auth'
import type { Grant, Password, User } from '../../src/access/access-rules.ts'

export function password(name: string, text: string, untilMs?: number): Password {
  const saslKey = createHash('md5').update(`${name}:zk-sasl-md5:${text}`).digest('hex')
  return { tag: saslKey.slice(0, 4), digest: digestId(`${name}:${text}`), saslKey, untilMs }
}

/** Its password is `first`. */
export function user(name: string, more: Partial<User> = {}): User {
  return { name, roles: [], passwords: [password(name, 'first')], digests: [], ...more }
}

export function grant(subject: string, path: string, allow: Grant['allow'] = 'write'): Grant {
  return { subject, path, allow }
}
