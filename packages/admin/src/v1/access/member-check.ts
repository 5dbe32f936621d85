/** A member that cannot enforce grants would be a way around them, so all members are asked before the mode becomes `enforce` (ADR 61). */
import type { NoAnswer } from '@quorate/server/ensemble/peer-questions'
import type { AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import { askMember } from '../ensemble/ask-member.ts'

export type MemberCheckErrorCode =
  /** 409: grants cannot be enforced, because a member runs Apache ZooKeeper or does not answer. Migrate, start or remove it. */
  'MEMBERS_CANNOT_ENFORCE'

const problems: Readonly<Record<NoAnswer, string>> = {
  unsupported: 'runs Apache ZooKeeper: migrate or remove it',
  unreachable: 'is down or runs Apache ZooKeeper: start it with this release, or remove it',
  silent: 'did not answer: check it and try again, or remove it',
}

/** @throws HttpError 409 unless every member confirms that it can enforce grants */
export async function requireEnforcingMembers(
  context: Pick<AdminContext, 'requireParts'>,
): Promise<void> {
  const parts = context.requireParts()
  const members = parts.core.inspection.membership?.memberById.values() ?? []
  const asked = Array.from(members, async ({ id, quorumAddresses }) => {
    const answer = await askMember(parts, id, { type: 'can-enforce' })
    if (typeof answer !== 'string') return ''
    return ` Server ${id} (${quorumAddresses[0]?.host}) ${problems[answer]}.`
  })
  const found = (await Promise.all(asked)).join('')
  if (found === '') return
  const code: MemberCheckErrorCode = 'MEMBERS_CANNOT_ENFORCE'
  throw new HttpError(409, code, `Grants can be enforced only if every member checks them.${found}`)
}
