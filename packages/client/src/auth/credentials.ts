/**
 * The credentials of a session. They are sent again on each of its connections.
 *
 * 1. A credential whose `addAuth` call fails is dropped.
 * 2. An accepted credential is dropped only for a newer one of the same owner that a server has accepted too.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { Call, type CallOptions, type PendingCalls } from '../calls/call.ts'
import type { Connection } from '../connection/connection.ts'
import type { Deadlines } from '../calls/deadlines.ts'
import { headerOnly } from '../calls/operations.ts'
import type { Clock } from '../world.ts'
import type { ZooKeeperErrorCode } from '../zookeeper-error.ts'
import { type Claim, Credential, sourceTimeout } from './credential.ts'

export interface CredentialsOptions {
  readonly clock: Clock
  /** How long `addAuth` waits for the result of a function. */
  readonly loadMs: number
  readonly deadlines: Deadlines
  /** The maximum size of a request, in bytes. */
  readonly bytesMax: number
  readonly pending: PendingCalls
  /** Returns the cause to report when a call reaches its deadline, if one is known. See {@link Call.limit}. */
  readonly whyLate: () => unknown
}

export class Credentials {
  readonly #options: CredentialsOptions
  #claimed: readonly Credential[]

  constructor(options: CredentialsOptions, claimed: readonly Credential[]) {
    this.#options = options
    this.#claimed = claimed
  }

  /** The credentials that a server has accepted. A renewed session inherits them. */
  get accepted(): readonly Credential[] {
    return this.#claimed.filter(({ call }) => call.isSettled)
  }

  /** What a new connection must present. A credential that has failed gives way to a newer one of the same owner. */
  get required(): readonly Credential[] {
    return [...new Set(this.accepted.map((it) => (it.hasFailed && this.successorOf(it)) || it))]
  }

  successorOf(credential: Credential): Credential | undefined {
    const newest = this.#claimed.findLast((other) => other.hasOwnerOf(credential))
    return newest === credential || !this.#claimed.includes(credential) ? undefined : newest
  }

  /** A server has accepted everything that was {@link required}. Drops the credentials that were replaced. */
  loggedIn(): void {
    this.#claimed = this.#claimed.filter(
      (it) => !(it.hasFailed && this.successorOf(it)?.call.isSettled),
    )
  }

  /**
   * Adds a credential.
   * @param claimed sends the credential or starts to connect. It may fail the call instead.
   */
  claim(
    claim: Claim,
    options: CallOptions,
    claimed: (credential: Credential) => void,
  ): Promise<void> {
    const { clock, loadMs, deadlines, bytesMax, pending, whyLate } = this.#options
    return new Promise<void>((resolve, reject) => {
      const operation = { ...headerOnly('auth', OpCode.auth), isWrite: false }
      const call = new Call(operation, () => resolve(), reject, pending)
      call.limit(deadlines, options, whyLate)
      if (call.isSettled) return
      const credential = new Credential(claim, call, bytesMax)
      this.#claimed = [...this.#claimed, credential]
      // Drop a credential that was rejected or abandoned. If it was accepted, drop its earlier duplicate.
      call.onSettled((error) =>
        this.#drop(error === undefined ? this.#predecessorOf(credential) : credential),
      )
      credential.load({
        isWaiting: () => !call.isSettled,
        loaded: () => claimed(credential),
        failed: (error) => call.failWith(error),
      })
      if (call.isSettled || credential.packet !== undefined) return
      const alarm = clock.wakeAfter(loadMs, () => {
        if (credential.packet === undefined) call.failWith(sourceTimeout('auth'))
      })
      call.onSettled(() => alarm.cancel())
    })
  }

  sendAll(connection: Connection): void {
    for (const credential of this.#claimed) connection.sendAuth(credential)
  }

  /** Removes a credential, so that it is not sent again. */
  #drop(credential: Credential | undefined): void {
    this.#claimed = this.#claimed.filter((other) => other !== credential)
  }

  /** A duplicate that still awaits its reply must stay, or nothing would settle its call after a lost connection. */
  #predecessorOf(credential: Credential): Credential | undefined {
    return this.#claimed.find(
      (other) => other !== credential && other.call.isSettled && credential.covers(other),
    )
  }

  /** Fails the `addAuth` calls that no server has answered. */
  fail(code: ZooKeeperErrorCode, cause: unknown): void {
    for (const { call } of this.#claimed) call.fail(code, cause)
  }
}
