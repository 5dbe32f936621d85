/** What one version of the access rules allows a tenant. It shares no code with the servers' checks. */
import { isSequential } from '@quorate/protocol/client/create-mode'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { EventType } from '@quorate/protocol/client/watch-event'
import type { AccessRules } from '@quorate/replica/access/access-rules'
import type { Operation, WriteOperation } from '../../client/operation.ts'
import { parentOf, type Step } from '../../history/txn-steps.ts'
import { isAtOrBelow } from '../../partitions/model/units.ts'
import { addresses } from '../../workload/guarded.ts'

export interface Need {
  readonly path: string
  readonly isWrite?: boolean
  /** Whether a grant further down is enough, as it is to check that a node exists or to create it empty. */
  readonly isOnTheWay?: boolean
}

const configGrant = { subject: 'everyone', path: '/zookeeper/config', allow: 'read' } as const

export function needsOf(operation: Operation | WriteOperation): readonly Need[] {
  if (operation.type === 'multi') return operation.operations.flatMap((it) => needsOf(it))
  if (operation.type === 'multiRead') return operation.paths.map((path) => ({ path }))
  if (!('path' in operation) || operation.type === 'sync') return []
  const { type, path } = operation
  if (type === 'exists' || type === 'check') return [{ path, isOnTheWay: true }]
  if (type !== 'create') return [{ path, isWrite: type === 'setData' || type === 'delete' }]
  if (isSequential(operation.mode)) return [{ path: parentOf(path), isWrite: true }]
  return [{ path, isWrite: true, isOnTheWay: operation.data === '' }]
}

export function needsToSee({ event, path }: Pick<Step, 'event' | 'path'>): readonly Need[] {
  return [{ path, isOnTheWay: event !== EventType.nodeChildrenChanged }]
}

export function rulesIn(text = ''): AccessRules | undefined {
  return text === '' ? undefined : (JSON.parse(text) as AccessRules)
}

/** Without needs, this is whether the credentials are accepted. */
export function allows(
  rules: AccessRules | undefined,
  credentials: string | undefined,
  needs: readonly Need[],
): boolean {
  if (rules === undefined || credentials === undefined) return allowsUser(rules, undefined, needs)
  const id = digestId(credentials)
  const user = rules.users.find(({ passwords }) => passwords.some(({ digest }) => digest === id))
  return user !== undefined && allowsUser(rules, user.name, needs)
}

export function allowsUser(
  rules: AccessRules | undefined,
  name: string | undefined,
  needs: readonly Need[],
): boolean {
  if (rules === undefined) return true
  const subjects = ['everyone', `ip:${addresses.tenant}`]
  if (name !== undefined) {
    const user = rules.users.find((it) => it.name === name)
    if (user === undefined || rules.revocations.includes(`user:${user.name}`)) return false
    subjects.push(`user:${user.name}`, ...user.roles.map((role) => `role:${role}`))
  }
  const isMet = ({ path, isWrite = false, isOnTheWay = false }: Need): boolean =>
    [configGrant, ...rules.grants].some(
      (grant) =>
        subjects.includes(grant.subject) &&
        (grant.allow === 'write' || !isWrite) &&
        (isAtOrBelow(path, grant.path) || (isOnTheWay && isAtOrBelow(grant.path, path))),
    )
  return rules.mode !== 'enforce' || needs.every(isMet)
}
