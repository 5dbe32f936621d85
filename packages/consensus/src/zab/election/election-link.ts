/**
 * This server's end of one connection of the election port.
 *
 * 1. A closed link processes no more input and no longer calls its owner.
 * 2. A notification that cannot be decoded is skipped (ZOOKEEPER-3769). A framing error closes the link.
 */
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import {
  ElectionFrameSplitter,
  writeElectionFrame,
} from '@quorate/protocol/peer/election-frame-splitter'
import {
  type ElectionHello,
  ElectionHelloReader,
  encodeElectionHello,
} from '@quorate/protocol/peer/election-hello'
import { type ElectionRefusal, isElectionRefusal } from '@quorate/protocol/peer/election-refusal'
import {
  decodeNotification,
  encodeNotification,
  type Notification,
} from '@quorate/protocol/peer/notification'
import type { PeerLink, PeerLinkListener } from '../../engine/peer-link.ts'

export interface ElectionLinkOwner {
  /** The peer that dialled this server has identified itself. */
  introduced(link: ElectionLink, hello: ElectionHello): void
  notified(link: ElectionLink, notification: Notification): void
  /** The peer's data cannot be decoded. The link closes unless only a single notification is affected. */
  refused(link: ElectionLink, refusal: ElectionRefusal): void
  drained(link: ElectionLink): void
  /** The connection has ended, not by {@link ElectionLink.close}. */
  lost(link: ElectionLink, reason: string): void
}

export interface ElectionLinkParameters {
  readonly link: PeerLink
  readonly owner: ElectionLinkOwner
  /** The server that was dialled. Undefined if the peer dialled, in which case its initial message comes first. */
  readonly peerId: number | undefined
}

export class ElectionLink implements PeerLinkListener {
  readonly #link: PeerLink
  readonly #owner: ElectionLinkOwner
  readonly #splitter = new ElectionFrameSplitter()
  #hello: ElectionHelloReader | undefined
  #isClosed = false
  /** The peer's server ID, once known. */
  peerId: number | undefined

  constructor({ link, owner, peerId }: ElectionLinkParameters) {
    this.#link = link
    this.#owner = owner
    this.peerId = peerId
    this.#hello = peerId === undefined ? new ElectionHelloReader() : undefined
  }

  /** Whether all that was sent has left this server. */
  get isDrained(): boolean {
    return this.#link.queuedBytes === 0
  }

  /** See {@link PeerLink.mayClaim}. */
  mayClaim(serverId: number): boolean {
    return this.#link.mayClaim(serverId)
  }

  introduce(hello: ElectionHello): void {
    this.#write(encodeElectionHello(hello))
  }

  send(notification: Notification): void {
    const writer = new JuteWriter()
    writeElectionFrame(writer, encodeNotification(notification))
    this.#write(writer.copy())
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#link.close()
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    if (this.#isClosed) return
    const at = this.#hello === undefined ? start : this.#takeHello(this.#hello, bytes, start, end)
    if (this.#isClosed || this.#hello !== undefined) return
    const refusal = this.#splitter.push(bytes, at, end, (frame, from, to) => {
      this.#take(frame, from, to)
    })
    if (refusal !== undefined) this.#refuse(refusal)
  }

  drained(): void {
    if (!this.#isClosed) this.#owner.drained(this)
  }

  closed(reason: string): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#owner.lost(this, reason)
  }

  /** @returns the offset after the initial message */
  #takeHello(reader: ElectionHelloReader, bytes: Uint8Array, start: number, end: number): number {
    const at = reader.push(bytes, start, end)
    const { outcome } = reader
    if (outcome === undefined) return at
    this.#hello = undefined
    if (isElectionRefusal(outcome)) this.#refuse(outcome)
    else this.#owner.introduced(this, outcome)
    return at
  }

  #take(bytes: Uint8Array, start: number, end: number): void {
    if (this.#isClosed) return
    const notification = decodeNotification(bytes, start, end)
    if (isElectionRefusal(notification)) this.#owner.refused(this, notification)
    else this.#owner.notified(this, notification)
  }

  #refuse(refusal: ElectionRefusal): void {
    if (this.#isClosed) return
    this.#owner.refused(this, refusal)
    this.#isClosed = true
    this.#link.close()
    this.#owner.lost(this, refusal.code)
  }

  #write(bytes: Uint8Array): void {
    if (!this.#isClosed) this.#link.write(bytes, 0, bytes.length)
  }
}
