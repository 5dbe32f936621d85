/** Builds a membership from the lines of a configuration file. Errors name the file and the line. */
import type { Member } from '@quorate/consensus/quorum/member'
import { type Membership, membershipOf } from '@quorate/consensus/quorum/membership'
import { MembershipError } from '@quorate/consensus/quorum/membership-error'
import { checkedAddresses, parseId } from '@quorate/consensus/quorum/parse-membership'
import { parseServerLine } from '@quorate/consensus/quorum/server-line'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { ConfigError, describeSource } from '../problems/config-problem.ts'
import type { RawSetting } from '../settings/raw-setting.ts'

/** `server.N`, `group.N` or `weight.N` with its value. */
export type MembershipLine = Pick<RawSetting, 'name' | 'value' | 'source'>

export interface MembershipLinesOptions {
  readonly version: Zxid
  readonly isMultiAddressEnabled: boolean
  /** Names the source of the lines, in errors that concern them all. */
  readonly origin: string
}

/**
 * Does not check whether there are enough voters.
 *
 * @throws ConfigError CONFIG_VALUE_INVALID for an invalid line, CONFIG_MEMBERSHIP_INVALID if the lines are inconsistent
 */
export function membershipOfLines(
  lines: readonly MembershipLine[],
  { version, isMultiAddressEnabled, origin }: MembershipLinesOptions,
): Membership {
  const members: Member[] = []
  const groups = new Map<number, readonly number[]>()
  const weights = new Map<number, number>()
  for (const { name, value, source } of lines) {
    try {
      const number = parseId(name.slice(name.indexOf('.') + 1), name)
      if (name.startsWith('server.')) {
        const member = parseServerLine(number, value)
        members.push(checkedAddresses(member, { multiAddressEnabled: isMultiAddressEnabled }))
      } else if (name.startsWith('group.')) {
        groups.set(
          number,
          value.split(':').map((id) => parseId(id, `${name}=${value}`)),
        )
      } else weights.set(number, parseId(value, `${name}=${value}`))
    } catch (error) {
      throw refused('CONFIG_VALUE_INVALID', describeSource(source), error)
    }
  }
  const isHierarchical = groups.size > 0 || weights.size > 0
  try {
    return membershipOf(
      isHierarchical ? { members, version, groups, weights } : { members, version },
    )
  } catch (error) {
    throw refused('CONFIG_MEMBERSHIP_INVALID', origin, error)
  }
}

function refused(
  code: 'CONFIG_VALUE_INVALID' | 'CONFIG_MEMBERSHIP_INVALID',
  where: string,
  error: unknown,
): unknown {
  if (!(error instanceof MembershipError)) return error
  return new ConfigError(code, `${where}: ${error.message}`, { cause: error })
}
