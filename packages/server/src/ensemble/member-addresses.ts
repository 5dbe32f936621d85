/**
 * Resolves the names of all members ahead of need. When a leader fails during an outage of the name service, this server must know the
 * addresses of members that it has never dialled.
 */
import { isIP } from 'node:net'
import type { NameService } from '@quorate/client/node/host-resolver'
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'

const intervalMs = 30_000
/** The minimum interval, which bounds the lookups that incoming connections can cause. */
const intervalMsMin = 1_000

type Memberships = Pick<MembershipStore, 'committed' | 'lastSeen'>

export class MemberAddresses {
  readonly #memberships: Memberships
  readonly #names: Pick<NameService, 'addressesOf'>
  onRefresh: (() => void) | undefined
  #timer: NodeJS.Timeout | undefined
  #isPausing = false
  #isDue = false
  #isClosed = false

  constructor(memberships: Memberships, names: Pick<NameService, 'addressesOf'>) {
    this.#memberships = memberships
    this.#names = names
  }

  /** Call this when a name may have a new address: at the start, after a membership change, and when a peer connects. */
  refresh(): void {
    this.#isDue = this.#isPausing
    if (this.#isPausing || this.#isClosed) return
    for (const name of this.#memberNames()) this.#names.addressesOf(name).catch(() => {})
    this.onRefresh?.()
    this.#isPausing = true
    this.#after(intervalMsMin, () => {
      this.#isPausing = false
      if (this.#isDue) this.refresh()
      else this.#after(intervalMs - intervalMsMin, () => this.refresh())
    })
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#timer)
  }

  #after(delayMs: number, run: () => void): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(run, delayMs).unref()
  }

  #memberNames(): ReadonlySet<string> {
    const { committed, lastSeen } = this.#memberships
    const hosts = [...committed.memberById.values(), ...lastSeen.memberById.values()]
      .flatMap((member) => [
        ...member.quorumAddresses,
        ...member.electionAddresses,
        member.clientAddress,
        member.secureClientAddress,
      ])
      .flatMap((address) => address?.host ?? [])
    return new Set(hosts.filter((host) => host !== '' && isIP(host) === 0))
  }
}
