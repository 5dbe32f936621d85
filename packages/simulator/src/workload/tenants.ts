/** Clients that ignore the bounds of their grants, and an administrator who keeps changing the access rules. */
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import {
  type AccessMode,
  accessPath,
  type AccessRules,
  formatAccess,
  type Grant,
  type Password,
  type User,
} from '@quorate/replica/access/access-rules'
import type { ClientSettings } from '../client/client-process.ts'
import type { Operation, SingleWrite, WriteOperation } from '../client/operation.ts'
import { superCredentials } from '../client/super-user.ts'
import type { Replied } from '../history/observation.ts'
import { create } from '../partitions/workload/areas.ts'
import type { Prng } from '../prng.ts'
import { addresses, addressOf } from './guarded.ts'
import type { Workload } from './workload.ts'

/** In a partitioned run, these subtrees move between groups. */
export const tenantUnits: readonly string[] = ['/units/t1', '/units/t2']
/** One name is a prefix of the other. */
const folders = ['/a', '/ab']
const lastingPaths = [
  '/units',
  ...tenantUnits.flatMap((unit) => [unit, ...folders.map((name) => unit + name)]),
]
const userNames = ['orders', 'search']
const subjects = [
  ...userNames.flatMap((name) => [`user:${name}`, `user:${name}`]),
  'role:staff',
  `ip:${addresses.tenant}`,
  'everyone',
]
/** The other workloads expect no refusals. */
const fixedGrants = [addresses.other, addresses.reader].flatMap((address) =>
  ['/', '/zookeeper'].map((path): Grant => ({ subject: `ip:${address}`, path, allow: 'write' })),
)

export const tenantSettings: Omit<ClientSettings, 'servers'> = {
  sessionTimeoutMs: 3_000,
  acceptsReadOnly: true,
  depthMax: 4,
  burstChance: 0.5,
  thinkMostMs: 100,
}

/** Such a request has had no effect, and has no transaction. The tenants' nodes have open ACLs. */
export function isRefusedByGrants({ client, err }: Replied): boolean {
  return (
    (err === ErrorCode.NoAuth || err === ErrorCode.AuthFailed) &&
    addressOf(client) === addresses.tenant
  )
}

export class AccessChanges implements Workload {
  readonly #random: Prng
  /** The number of each user's latest password. */
  readonly #serials = userNames.map(() => 0)

  constructor(random: Prng) {
    this.#random = random
  }

  /** The latest credentials of some user. A server may not know them yet. */
  drawCredentials(): string {
    // Most sessions keep their user, and so are owed the events of their earlier connections.
    const at = this.#random.chance(0.85) ? 0 : 1
    return `${userNames[at]}:${this.#serials[at]}`
  }

  opening(): readonly Operation[] {
    const creates = ['/zookeeper/cluster', accessPath, ...lastingPaths].map((path) => create(path))
    return [{ type: 'auth', credentials: superCredentials }, ...creates, this.next()]
  }

  next(): Operation {
    return { type: 'setData', path: accessPath, data: formatAccess(this.drawRules()), version: -1 }
  }

  /** Consecutive versions have little in common, so that a server with stale rules soon gives a wrong answer. */
  protected drawRules(): AccessRules {
    const random = this.#random
    const mode: AccessMode = random.chance(0.9) ? 'enforce' : random.pick(['off', 'report'])
    const grants = ['/', ...lastingPaths]
      .filter((path) => random.chance(path.startsWith('/units/') ? 0.7 : 0.15))
      .map((path): Grant => {
        const allow = random.chance(0.7) ? 'write' : 'read'
        return { subject: random.pick(subjects), path, allow }
      })
    return {
      mode,
      users: userNames.map((name, at) => this.#user(name, at)),
      grants: [...fixedGrants, ...grants],
      revocations: userNames.filter(() => random.chance(0.04)).map((name) => `user:${name}`),
    }
  }

  answered(): void {}

  #user(name: string, at: number): User {
    const random = this.#random
    if (random.chance(0.06)) this.#serials[at]!++
    const serial = this.#serials[at]!
    const passwords = (serial > 0 && random.chance(0.8) ? [serial, serial - 1] : [serial]).map(
      (it) => passwordOf(name, it),
    )
    return { name, roles: random.chance(0.5) ? ['staff'] : [], passwords, digests: [] }
  }
}

export function passwordOf(name: string, serial: number): Password {
  return { tag: `${serial}`, digest: digestId(`${name}:${serial}`), saslKey: '0'.repeat(32) }
}

export class Tenants implements Workload {
  readonly #random: Prng
  readonly #changes: AccessChanges

  constructor(random: Prng, changes: AccessChanges) {
    this.#random = random
    this.#changes = changes
  }

  /** A session may continue as another user, or as none, so its restored watches need not have been granted to it. */
  opening(): readonly Operation[] {
    if (this.#random.chance(0.1)) return []
    // These reads show whether a restored watch has missed a change.
    const reads = tenantUnits.flatMap((unit) =>
      folders.flatMap((name): Operation[] => [
        { type: 'getChildren', path: unit + name, watch: true },
        { type: 'getData', path: `${unit}${name}/n`, watch: true },
      ]),
    )
    const first = this.#random.chance(0.7) ? reads : [this.next()]
    return [{ type: 'auth', credentials: this.#changes.drawCredentials() }, ...first]
  }

  next(): Operation {
    const random = this.#random
    const unit = random.pick(tenantUnits)
    const path = random.chance(0.5) ? random.pick(lastingPaths) : this.#leaf(unit)
    const kind = random.next()
    if (kind < 0.25) return this.#write(unit)
    if (kind < 0.4) {
      const check: WriteOperation = { type: 'check', path: this.#leaf(unit), version: -1 }
      const last = random.chance(0.2) ? check : this.#write(unit)
      return { type: 'multi', operations: [this.#write(unit), last] }
    }
    if (kind < 0.43) return create(random.pick(lastingPaths), undefined, random.pick(['', 'value']))
    if (kind < 0.45) return create(unit + random.pick(folders), CreateMode.persistentSequential)
    if (kind < 0.55) return { type: 'multiRead', paths: [this.#leaf(unit), this.#leaf(unit)] }
    if (kind < 0.58) return { type: 'addWatch', path, isRecursive: random.chance(0.5) }
    const type = random.pick(['getData', 'exists', 'getChildren'] as const)
    const isLinearizable = random.chance(0.15)
    return { type, path, isLinearizable, watch: !isLinearizable && random.chance(0.6) }
  }

  answered(): void {}

  #write(unit: string): SingleWrite {
    const path = this.#leaf(unit)
    const kind = this.#random.next()
    if (kind < 0.3) return create(path)
    if (kind < 0.4) return { type: 'delete', path, version: -1 }
    return { type: 'setData', path, data: `${this.#random.below(1_000)}`, version: -1 }
  }

  #leaf(unit: string): string {
    return `${unit}${this.#random.pick(folders)}/n`
  }
}
