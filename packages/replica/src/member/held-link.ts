/**
 * The link of a client that has reconfigured the ensemble. It delays the reply, later output and the close until the new membership is on
 * disk. A client that has the reply may shut down the removed servers, and a restart from the old files would then wait for them.
 */
import type { PeerDriver } from '../composition/server-driver.ts'
import type { ClientLink } from '../driver-port.ts'

interface Driver extends Pick<PeerDriver, 'membershipWrites'> {
  /** The link has passed on all the output that it held. It may call this from `write`. */
  released(): void
}

/** It has no `certificateName`, because the handshake is over, and no `writeShared`, because all output is copied. */
export class HeldLink implements ClientLink {
  readonly remoteAddress: string
  readonly remotePort: number
  readonly isAgent: boolean | undefined
  readonly isInProcess: boolean | undefined
  readonly isEncrypted: boolean | undefined
  readonly lane: ClientLink['lane']
  readonly #link: ClientLink
  readonly #driver: Driver
  #isHolding = false
  /** The calls since `hold`, until the end of that event-loop iteration. */
  #early: (() => void)[] | undefined
  #heldBytes = 0

  constructor(link: ClientLink, driver: Driver) {
    this.remoteAddress = link.remoteAddress
    this.remotePort = link.remotePort
    this.isAgent = link.isAgent
    this.isInProcess = link.isInProcess
    this.isEncrypted = link.isEncrypted
    this.lane = link.lane
    this.#link = link
    this.#driver = driver
  }

  /** It includes the held output, so that the server stops reading requests when there is much. */
  get queuedBytes(): number {
    return this.#link.queuedBytes + this.#heldBytes
  }

  /** The reply to a reconfiguration is about to be sent. The engine may begin to write the membership only afterwards. */
  hold(): void {
    this.#isHolding = true
    this.#early ??= []
  }

  /** The event-loop iteration of `hold` has ended, so the write of the membership has begun. */
  turnEnded(): void {
    const early = this.#early ?? []
    this.#early = undefined
    for (const run of early) this.#whenWritten(run)
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.#isHolding) return this.#link.write(bytes, start, end)
    // Copy the bytes, because the caller's buffer may be many times larger.
    const copy = bytes.slice(start, end)
    this.#heldBytes += copy.length
    this.#whenWritten(() => {
      this.#heldBytes -= copy.length
      this.#isHolding = this.#heldBytes > 0 || this.#early !== undefined
      this.#link.write(copy, 0, copy.length)
      if (this.#heldBytes === 0) this.#driver.released()
    })
    return true
  }

  pause(): void {
    this.#link.pause()
  }

  resume(): void {
    this.#link.resume()
  }

  close(ending?: 'asked'): void {
    this.#whenWritten(() => this.#link.close(ending))
  }

  destroy(): void {
    this.#whenWritten(() => this.#link.destroy?.())
  }

  #whenWritten(run: () => void): void {
    if (!this.#isHolding) run()
    else if (this.#early !== undefined) this.#early.push(run)
    else this.#driver.membershipWrites.whenIdle(run)
  }
}
