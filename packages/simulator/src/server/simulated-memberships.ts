/**
 * A server's dynamic configuration file and its `.next` file, on the simulated disk. A write takes time, and is lost if the server crashes
 * before it completes.
 */
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { rethrow, StepQueue } from '@quorate/log/disk/steps'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { SimulatedDisk } from '../disk/simulated-disk.ts'

export type MembershipParser = (text: string) => Membership

export const committedPath = '/configuration/zoo.cfg.dynamic'
const lastSeenPath = `${committedPath}.next`

export class SimulatedMemberships implements MembershipStore {
  readonly writes: StepQueue = new StepQueue()
  /** Called after the committed configuration has changed. */
  listener: (() => void) | undefined
  readonly #disk: SimulatedDisk
  readonly #changed: (membership: Membership) => void
  #committed: Membership
  #lastSeen: Membership
  #stored: Membership

  /**
   * @param initialText the operator's configuration, used if there are no files yet
   * @param changed called with each membership that becomes active
   */
  constructor(
    disk: SimulatedDisk,
    configuration: { readonly initialText: string; readonly parse: MembershipParser },
    changed: (membership: Membership) => void,
  ) {
    this.#disk = disk
    this.#changed = changed
    const found = textOf(disk.contents(committedPath))
    // Install the file at once, because `initialText` may be different at a later start, after a disk loss.
    if (found === undefined) disk.install(committedPath, utf8Encode(configuration.initialText))
    this.#committed = configuration.parse(found ?? configuration.initialText)
    this.#stored = this.#committed
    const lastSeen = textOf(disk.contents(lastSeenPath))
    this.#lastSeen = lastSeen === undefined ? this.#committed : configuration.parse(lastSeen)
  }

  get committed(): Membership {
    return this.#committed
  }

  get lastSeen(): Membership {
    return this.#lastSeen
  }

  /** The committed membership that a start after a crash may find. */
  get stored(): Membership {
    return this.#stored
  }

  setCommitted(membership: Membership): void {
    const isNew = membership.text !== this.#committed.text
    this.#committed = membership
    if (!isNew) return
    this.#write(committedPath, membership)
    this.#changed(membership)
    this.listener?.()
  }

  setLastSeen(membership: Membership): void {
    if (membership.text === this.#lastSeen.text) return
    this.#lastSeen = membership
    this.#write(lastSeenPath, membership)
  }

  #write(path: string, membership: Membership): void {
    this.writes.add(
      (done) => this.#disk.replace(path, utf8Encode(membership.text), done),
      (error) => {
        rethrow(error)
        if (path === committedPath) this.#stored = membership
      },
    )
  }
}

function textOf(bytes: Uint8Array | undefined): string | undefined {
  return bytes === undefined ? undefined : utf8Decode(bytes)
}
