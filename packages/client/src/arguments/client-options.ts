/** The rules for the options of a client. An invalid option would otherwise cause an obscure connection failure later. */
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import type { ClientCodec } from '../codecs/codecs-by-path.ts'
import type { ClientOptions, ViewOptions } from '../options.ts'
import type { SessionIdentity } from '../session/session-state.ts'
import {
  checkedOnUse,
  ofType,
  OptionTable,
  refusedOption,
  type Rule,
  type Rules,
} from './option-check.ts'

type Options = ClientOptions<ClientCodec> & { readonly onExpired?: unknown }

/** The protocol stores timeouts and lengths in 32 bits. */
const int32Max = 0x7fff_ffff
const nameLengthMax = 64
const passwordBytes = 16

const viewRules: Rules<ViewOptions<ClientCodec>> = {
  codec: checkedOnUse,
  deadlineMs: amountOf('milliseconds', int32Max),
  defaultAcl: {
    expected: 'a list of one or more { perms, id: { scheme, id } }',
    accepts: (acl) => Array.isArray(acl) && acl.length > 0 && acl.every(isAclEntry),
  },
}

export const clientRules: Rules<Options> = {
  timeout: amountOf('milliseconds', int32Max),
  onExpired: {
    expected: "'end', 'renew' or a function",
    accepts: (value) =>
      value === 'end' || value === 'renew' || value === null || typeof value === 'function',
  },
  name: {
    expected: `a string of 1 to ${nameLengthMax} characters`,
    accepts: (name) => typeof name === 'string' && name !== '' && name.length <= nameLengthMax,
  },
  readOnly: ofType('boolean'),
  followConfig: ofType('boolean'),
  session: checkedOnUse,
  sasl: checkedOnUse,
  pendingMax: amountOf('calls'),
  pendingBytesMax: amountOf('bytes'),
  requestBytesMax: amountOf('bytes', int32Max),
  replyBytesMax: amountOf('bytes', int32Max),
  ...viewRules,
}

export const viewOptions: OptionTable<ViewOptions<ClientCodec>> = new OptionTable(viewRules)
export const clientOptions: OptionTable<Options> = new OptionTable(clientRules)

/** @throws ZooKeeperError BadArguments */
export function checkSession(session: SessionIdentity): void {
  const { id, password } = (session ?? {}) as Partial<SessionIdentity>
  if (typeof id !== 'bigint') throw refusedOption('session.id', 'a bigint, like sessionId', id)
  if (!(password instanceof Uint8Array) || password.length !== passwordBytes)
    throw refusedOption(
      'session.password',
      `${passwordBytes} bytes, like sessionPassword`,
      password,
    )
}

function amountOf(unit: string, max = Infinity): Rule {
  return {
    expected: `a number of ${unit} above 0${max === Infinity ? '' : ` and at most ${max}`}`,
    accepts: (value) => typeof value === 'number' && value > 0 && value <= max,
  }
}

function isAclEntry(entry: Partial<Acl> | null): boolean {
  const { perms, id } = entry ?? {}
  const hasPerms = typeof perms === 'number' && perms === (perms & Perms.all)
  return hasPerms && typeof id?.scheme === 'string' && typeof id.id === 'string'
}
