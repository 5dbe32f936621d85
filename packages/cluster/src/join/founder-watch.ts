/**
 * Keeps a server that may bootstrap from creating a second ensemble after it has lost its disk (ADR 98).
 *
 * Such a server normally finds its ensemble through its join addresses. A *lone founder* is one whose join addresses name no other
 * member. Two records outside its data directory replace them:
 *
 * 1. It stores the addresses of the other members, and asks those before it creates an ensemble.
 * 2. It enters its server line into the registry. While it is absent, the leader and every member without a leader keep sending a
 *    notice to that address, also after it has been removed.
 *
 * Both records are updated before a joining server learns that it was admitted, and are deleted before a running founder leaves.
 */
import type { Member } from '@quorate/consensus/quorum/member'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { formatServerLine, parseServerLine } from '@quorate/consensus/quorum/server-line'
import { formatHostPort, type HostPort } from '@quorate/protocol/peer/host-port'
import type { Agent } from '../agent/agent.ts'
import { withFounder } from '../registry/registry-state.ts'
import { joinAddressOf, otherAddresses } from './addresses.ts'
import type { JoinCaller } from './caller.ts'
import { JoinError } from './join-error.ts'
import type { MembershipQuery } from './membership-check.ts'
import { type EnsembleNotice, noticeAddressesMax } from './messages.ts'

interface FounderOptions extends Omit<MembershipQuery, 'membership'> {
  readonly mayBootstrap?: boolean | undefined
}

/** See `MemberServicePorts`. */
interface FounderPorts {
  readonly caller: JoinCaller
  agent(): Pick<Agent, 'registry' | 'status' | 'withClient'> | undefined
  membership(): Membership
  isServing(): boolean
  storeFormerMembers(addresses: readonly HostPort[]): Promise<void>
}

/** A server listens for this long before it creates an ensemble. That spans several notices, and one retransmission of a lost SYN. */
export const noticeWaitMs = 2_000
/** The pause between two notices to one address. */
const noticeIntervalMs = 500
/** The kernel retransmits a SYN ever less often, so a call to a machine that is down is soon replaced by a new one. */
const noticeTimeoutMs = 1_500
/** A server with another credential counts each notice as a failed login, so it gets few. */
const refusedPauseMs = 60_000
/** Founders that are gone for good stay in the registry, so only the newest absent ones are notified. */
const calledFoundersMax = 8

export class FounderWatch {
  readonly #options: FounderOptions
  readonly #ports: FounderPorts
  readonly #isLeaving: () => boolean
  /** The lines of the founders to which a notice is in flight. */
  readonly #calledLines = new Set<string>()
  /** From the registry, which cannot be read without a leader. Undefined until this process has had one. */
  #founderLines: readonly string[] | undefined
  #storedAddresses: string | undefined
  #recording: Promise<void> | undefined

  constructor(options: FounderOptions, ports: FounderPorts, isLeaving: () => boolean) {
    this.#options = options
    this.#ports = ports
    this.#isLeaving = isLeaving
  }

  /** Runs until the caller is closed. */
  async run(): Promise<void> {
    const { caller } = this.#ports
    for (;;) {
      await caller.pause(noticeIntervalMs)
      if (caller.isClosed) return
      if (this.#recording === undefined) void this.record()
      for (const line of this.#absentLines().slice(-calledFoundersMax))
        if (!this.#calledLines.has(line)) void this.#notify(line)
    }
  }

  /** Brings both records up to date. It never rejects: after a failure, {@link run} tries again. */
  async record(): Promise<void> {
    while (this.#recording !== undefined) await this.#recording
    this.#recording = this.#updateRecords()
      .catch(() => {})
      .finally(() => (this.#recording = undefined))
    await this.#recording
  }

  /**
   * The reason to stop, if the notice shows that this server has created its ensemble beside another one. A member without a quorum
   * proves nothing: it may be left over from an ensemble that was given up.
   */
  conflictWith(notice: EnsembleNotice): JoinError | undefined {
    const { serverId, clusterId, joinedVersion } = this.#options
    const hasCreatedEnsemble = clusterId !== undefined && serverId === 1 && joinedVersion === 0
    if (!hasCreatedEnsemble || notice.clusterId === clusterId || !notice.isServing) return undefined
    if (notice.line !== this.#ownLine) return undefined
    return new JoinError(
      'JOIN_SECOND_ENSEMBLE',
      `This server has created ensemble ${clusterId}, but its address belongs to ensemble ${notice.clusterId}, which is serving at ${notice.addresses.map(formatHostPort).join(',')}.`,
    )
  }

  async #updateRecords(): Promise<void> {
    const line = this.#ownLine
    // A member that was removed against its will keeps its records.
    if (line === undefined || this.#options.uuid === undefined) return
    const addresses = this.#addressesToStore()
    const text = addresses.map(formatHostPort).join()
    if (text !== this.#storedAddresses) await this.#ports.storeFormerMembers(addresses)
    this.#storedAddresses = text
    const agent = this.#ports.agent()
    const registry = agent?.registry()
    const isLone = addresses.length > 0
    if (registry === undefined || withFounder(registry, line, isLone) === registry) return
    await agent!.withClient((_, stored) =>
      stored.update((state) => withFounder(state, line, isLone)),
    )
  }

  /** Empty unless this server is a lone founder. */
  #addressesToStore(): readonly HostPort[] {
    const { serverId, seeds, mayBootstrap } = this.#options
    if (mayBootstrap !== true || this.#isLeaving()) return []
    const others = otherAddresses(this.#ports.membership(), serverId, this.#options)
    const listed = new Set(seeds.map(formatHostPort))
    return others.some((address) => listed.has(formatHostPort(address))) ? [] : others
  }

  /** The founders that this member has to notify now. */
  #absentLines(): readonly string[] {
    const agent = this.#ports.agent()
    const registry = agent?.registry()
    const { memberById } = this.#ports.membership()
    if (registry !== undefined) this.#founderLines = registry.founders ?? []
    // Without the registry, the best guess is the member that created the ensemble.
    const first = this.#options.uuid === undefined ? undefined : memberById.get(1)
    const known = this.#founderLines ?? (first === undefined ? [] : [lineOf(first)])
    const lines = known.filter((line) => line !== this.#ownLine)
    if (lines.length === 0 || !this.#ports.isServing()) return lines
    const status = agent?.status()
    if (status?.isLeader !== true) return []
    const present = status.members
      .filter(({ isHealthy }) => isHealthy === true)
      .flatMap(({ id }) => memberById.get(id) ?? [])
      .map(lineOf)
    return lines.filter((line) => !present.includes(line))
  }

  async #notify(line: string): Promise<void> {
    const { caller } = this.#ports
    const { clusterId = this.#ports.agent()?.registry()?.clusterId } = this.#options
    const address = this.#addressOf(line)
    if (clusterId === undefined || address === undefined) return
    const addresses = this.#noticeAddresses(this.#ports.membership(), line)
    const notice = { clusterId, line, isServing: this.#ports.isServing(), addresses }
    this.#calledLines.add(line)
    const outcome = await caller.call(address, { type: 'probe', notice }, noticeTimeoutMs)
    if (outcome.type === 'failed' && outcome.code === 'JOIN_UNAUTHORIZED')
      await caller.pause(refusedPauseMs)
    this.#calledLines.delete(line)
  }

  /** Undefined if a superuser has written a malformed line into the registry. */
  #addressOf(line: string): HostPort | undefined {
    try {
      return joinAddressOf(parseServerLine(0, line), this.#options)
    } catch {
      return undefined
    }
  }

  /** Voters come first, because observers come and go. */
  #noticeAddresses({ memberById }: Membership, founderLine: string): readonly HostPort[] {
    return [...memberById.values()]
      .filter((member) => lineOf(member) !== founderLine)
      .toSorted((a, b) => Number(b.isVoter) - Number(a.isVoter))
      .slice(0, noticeAddressesMax)
      .map((member) => joinAddressOf(member, this.#options))
  }

  get #ownLine(): string | undefined {
    const member = this.#ports.membership().memberById.get(this.#options.serverId)
    return member && lineOf(member)
  }
}

/** The line with which the member joined, whatever its role is now. */
function lineOf(member: Member): string {
  return formatServerLine({ ...member, isVoter: false })
}
