/** A link that records what the code under test does with it. */
import type { PeerLink, PeerLinkListener } from '../../src/engine/peer-link.ts'

export class FakeLink implements PeerLink {
  readonly written: Uint8Array[] = []
  listener: PeerLinkListener | undefined
  queuedBytes = 0
  isPaused = false
  isClosed = false
  /** If set, the link keeps the writer's buffer, as a socket does whose peer reads nothing. */
  isBlocked = false

  write(bytes: Uint8Array, start: number, end: number): boolean {
    this.written.push(this.isBlocked ? bytes.subarray(start, end) : bytes.slice(start, end))
    return !this.isBlocked
  }

  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
  }

  mayClaim(_serverId: number): boolean {
    return true
  }

  close(): void {
    this.isClosed = true
  }
}
