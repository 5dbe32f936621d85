/** Who a server is, and the stored form of that: one JSON object with a `format` field. */
import { parseJson } from '@quorate/protocol/platform/json'
import * as v from 'valibot'
import { JoinError } from './join-error.ts'
import { count, label } from '../json-schemas.ts'

const identityFormat = 1

/** Stored before the first request, so that a repeated request finds the ID that was reserved for it. */
export interface JoiningIdentity {
  readonly state: 'joining'
  readonly uuid: string
  /** The ensemble that this directory belonged to before. The server joins no other, and never bootstraps. */
  readonly clusterId?: string | undefined
}

export interface MemberIdentity {
  readonly state: 'member' | 'retired'
  readonly uuid: string
  readonly clusterId: string
  readonly serverId: number
  /** The version of a configuration that contains the member. One that lacks it shows a removal only if it is not older. */
  readonly joinedVersion: number
}

export type ServerIdentity = JoiningIdentity | MemberIdentity

const formatSchema = v.object({ format: count })
const joiningSchema = v.object({
  state: v.literal('joining'),
  uuid: label,
  clusterId: v.optional(label),
})
const memberSchema = v.object({
  state: v.picklist(['member', 'retired']),
  uuid: label,
  clusterId: label,
  serverId: count,
  joinedVersion: count,
})

export function formatIdentity(identity: ServerIdentity): string {
  return `${JSON.stringify({ format: identityFormat, ...identity })}\n`
}

/**
 * @param path for messages only
 * @throws JoinError JOIN_IDENTITY_BAD
 */
export function parseIdentity(text: string, path: string): ServerIdentity {
  const value = parseJson(text.replace(/^\uFEFF/, ''))
  if (v.is(formatSchema, value)) {
    const { format, ...identity } = value as ServerIdentity & { readonly format: number }
    if (format !== identityFormat) {
      throw new JoinError(
        'JOIN_IDENTITY_BAD',
        `${path} has format ${format}, but this release reads only format ${identityFormat}. Upgrade this server.`,
      )
    }
    if (v.is(joiningSchema, identity) || v.is(memberSchema, identity)) return identity
  }
  throw new JoinError(
    'JOIN_IDENTITY_BAD',
    `${path} is damaged. Restore the file. If the other servers are healthy, you can instead move this server's files aside to join as a new member.`,
  )
}
