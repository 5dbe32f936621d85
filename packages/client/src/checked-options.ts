/** Validates a client's options at construction. An invalid option would otherwise cause an obscure connection failure later. */
import { type Acl, Perms } from '@quorate/protocol'
import type { ClientCodec } from './codecs/codecs-by-path.ts'
import type { ClientOptions } from './options.ts'
import type { SessionIdentity } from './session/session-state.ts'
import { kindOf } from './codecs/value-kind.ts'
import { ZooKeeperError } from './zookeeper-error.ts'

/** The protocol stores timeouts and lengths in 32 bits. */
const int32Max = 0x7fff_ffff

const bounds: Readonly<Record<string, { readonly most: number; readonly unit: string }>> = {
  timeout: { most: int32Max, unit: 'milliseconds' },
  deadlineMs: { most: int32Max, unit: 'milliseconds' },
  pendingMax: { most: Infinity, unit: 'calls' },
  pendingBytesMax: { most: Infinity, unit: 'bytes' },
  requestBytesMax: { most: int32Max, unit: 'bytes' },
  replyBytesMax: { most: int32Max, unit: 'bytes' },
}

/** @throws ZooKeeperError BadArguments */
export function checkOptions(options: ClientOptions<ClientCodec>): void {
  const given = options as Readonly<Record<string, unknown>>
  for (const [name, { most, unit }] of Object.entries(bounds)) {
    const value = given[name]
    if (value === undefined) continue
    if (typeof value !== 'number' || !(value > 0 && value <= most))
      throw refused(
        name,
        `a number of ${unit} above 0${most === Infinity ? '' : ` and at most ${most}`}`,
        value,
      )
  }
  const { name } = given
  if (name !== undefined && (typeof name !== 'string' || name === '' || name.length > 64))
    throw refused('name', 'a string of 1 to 64 characters', name)
  if (options.session !== undefined) checkSession(options.session)
  const { defaultAcl: acl } = given
  if (acl !== undefined && !(Array.isArray(acl) && acl.length > 0 && acl.every(isAclEntry)))
    throw refused('defaultAcl', 'a list of one or more { perms, id: { scheme, id } }', acl)
}

function isAclEntry(entry: Partial<Acl> | null): boolean {
  const { perms, id } = entry ?? {}
  const hasPerms = typeof perms === 'number' && perms === (perms & Perms.all)
  return hasPerms && typeof id?.scheme === 'string' && typeof id.id === 'string'
}

function checkSession(session: SessionIdentity): void {
  const { id, password } = (session ?? {}) as Partial<SessionIdentity>
  if (typeof id !== 'bigint') throw refused('session.id', 'a bigint, like sessionId', id)
  if (!(password instanceof Uint8Array) || password.length !== passwordBytes)
    throw refused('session.password', `${passwordBytes} bytes, like sessionPassword`, password)
}

const passwordBytes = 16

function refused(name: string, expected: string, found: unknown): ZooKeeperError {
  const what =
    found instanceof Uint8Array
      ? `${found.length} bytes`
      : typeof found === 'number'
        ? String(found)
        : kindOf(found)
  return new ZooKeeperError('BadArguments', {
    message: `The option ${name} must be ${expected}, but is ${what}.`,
  })
}
