/** An administrator who also edits the access of the guest of `past.ts` in small steps, and forgets values, as the commands do. */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import {
  accessPath,
  type AccessRules,
  formatAccess,
  type Grant,
  type HistoryCut,
  noRules,
} from '@quorate/replica/access/access-rules'
import {
  addForgotten,
  forgottenPath,
  type ForgottenPath,
  parseForgotten,
} from '@quorate/replica/access/forgotten-paths'
import { withStarts } from '@quorate/replica/access/grant-starts'
import type { Checker } from '../checkers/checker.ts'
import type { Operation } from '../client/operation.ts'
import type { Observation } from '../history/observation.ts'
import { create } from '../partitions/workload/areas.ts'
import type { Prng } from '../prng.ts'
import type { Fleet } from '../server/fleet.ts'
import type { World } from '../world.ts'
import { addresses, guestName as name } from './guarded.ts'
import { pastFolders, pastPaths, pastRoot } from './past.ts'
import { AccessChanges, passwordOf } from './tenants.ts'

const subjects = [
  `user:${name}`,
  `user:${name}`,
  'role:guests',
  'role:guests',
  `ip:${addresses.tenant}`,
]

/** The chances that an edit forgets values. A partitioned run is short, and has only a few dozen edits. */
const forgetChances = { unpartitioned: 0.03, partitioned: 0.2 }

export class GuestRules extends AccessChanges implements Checker {
  readonly name = 'guest-rules'
  readonly reads: Checker['reads'] = ['applied', 'committing']
  readonly #random: Prng
  readonly #forgetRandom: Prng
  readonly #world: World
  readonly #findCut: Fleet['findCut']
  readonly #zxids: Record<number, Zxid> = { 0: 0 }
  #timeMs = 0
  #rules = noRules
  #forgotten = ''
  readonly #versionByPath = { [accessPath]: 0, [forgottenPath]: 0 }
  /** It is repeated until it has taken effect, so that the next edit knows the stored rules. */
  #pending: Operation | undefined
  /** The latest request for a cut. The answers to earlier ones are ignored. */
  #search: { cut?: HistoryCut } = {}
  #serial = 1
  #roles = ['guests']
  #grants: readonly Grant[] = []

  constructor(random: Prng, world: World, findCut?: Fleet['findCut']) {
    super(random)
    this.#random = random.fork(name)
    this.#forgetRandom = random.fork('forgets')
    this.#world = world
    this.#findCut = findCut
  }

  readonly login = (): string => `${name}:${this.#serial}`

  observe(it: Observation): undefined {
    if (it.type === 'committing') {
      this.#zxids[it.commit.group] = it.commit.statZxid
      this.#timeMs = it.commit.header.time
    } else if (it.type === 'applied' && !it.isReplay && it.zxid > this.#zxids[0]!) {
      this.#zxids[0] = it.zxid
      this.#timeMs = it.txn.header.time
    }
  }

  override opening(): readonly Operation[] {
    return super.opening().toSpliced(-1, 0, create(forgottenPath))
  }

  override next(): Operation {
    if (this.#pending !== undefined) return this.#pending
    const cut = { zxids: { ...this.#zxids }, timeMs: this.#timeMs }
    const forgetCut = this.#drawForget(cut)
    const path = forgetCut === undefined ? accessPath : forgottenPath
    const data = forgetCut === undefined ? this.#edit(cut) : this.#forget(forgetCut)
    return (this.#pending = { type: 'setData', path, data, version: this.#versionByPath[path]++ })
  }

  override answered(operation?: Operation, err?: number): void {
    if (operation !== this.#pending || (err !== ErrorCode.Ok && err !== ErrorCode.BadVersion))
      return
    if (operation?.type === 'setData' && operation.path === forgottenPath)
      this.#world.reported('GRANTS forgets')
    this.#pending = undefined
  }

  /** Returns a cut if the next edit forgets values. With partitions, a server finds the cut, and the edits continue meanwhile. */
  #drawForget(present: HistoryCut): HistoryCut | undefined {
    if (this.#findCut === undefined)
      return this.#random.chance(forgetChances.unpartitioned) ? present : undefined
    const { cut } = this.#search
    if (cut !== undefined) this.#search = {}
    else if (this.#forgetRandom.chance(forgetChances.partitioned)) {
      const search: { cut?: HistoryCut } = {}
      this.#search = search
      this.#world.observe({ type: 'forgetBegun' })
      this.#findCut(this.#forgetRandom, (found) => void (search.cut = found))
    }
    return cut
  }

  #forget(cut: HistoryCut): string {
    const entries = parseForgotten(this.#forgotten) as readonly ForgottenPath[]
    const added = { ...cut, path: this.#random.pick(pastPaths) }
    return (this.#forgotten = addForgotten(entries, added, { bytesMax: Infinity, expiredMs: 0 })!)
  }

  /** The tenants' users and grants get no starts. They change so often that their ended periods would slow the run. */
  #edit(cut: HistoryCut): string {
    const drawn = this.drawRules()
    const { users, grants } = (this.#rules = withStarts(this.#rules, this.#edited(drawn), cut))
    const others = drawn.grants.filter(({ path }) => path !== '/')
    return formatAccess({
      ...this.#rules,
      users: [...drawn.users, ...users],
      grants: [...grants, ...others],
    })
  }

  #edited({ mode, grants, revocations }: AccessRules): AccessRules {
    const random = this.#random
    if (random.chance(0.05)) this.#serial++
    if (random.chance(0.2))
      this.#roles = random.pick([[], ['guests'], ['guests'], ['guests', 'staff']])
    if (random.chance(this.#grants.length === 0 ? 0.6 : 0.25)) {
      const added: Grant = {
        subject: random.pick(subjects),
        path: random.pick([pastRoot, ...pastFolders]),
        allow: random.pick(['read', 'write']),
      }
      const kept = this.#grants.filter((it) => it.subject !== added.subject && random.chance(0.6))
      this.#grants = random.chance(0.7) ? [...kept, added] : kept
    }
    // A removal also takes the user's grants, and revokes its name.
    const isRemoved = random.chance(0.02)
    if (isRemoved) this.#grants = this.#grants.filter(({ subject }) => subject !== `user:${name}`)
    const passwords = [this.#serial, this.#serial - 1].map((it) => passwordOf(name, it))
    return {
      mode,
      users: isRemoved ? [] : [{ name, roles: this.#roles, passwords, digests: [] }],
      grants: [...grants.filter(({ path }) => path === '/'), ...this.#grants],
      revocations:
        isRemoved || random.chance(0.02) ? [...revocations, `user:${name}`] : revocations,
    }
  }
}
