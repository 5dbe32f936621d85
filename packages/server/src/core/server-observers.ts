/** Passes the events of a server's core to the features that observe them. */
import type { ServerConfig } from '@quorate/config/server-config'
import type { Role } from '@quorate/consensus/engine/terms'
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { TermObserver } from '@quorate/replica/composition/server-driver'
import type { ServiceObserver } from '@quorate/replica/monitoring/service-observer'
import type { RequestTracer } from '@quorate/replica/front/request-tracer'
import type { LogLine } from '../logging/server-log.ts'

type ClientEvents = Omit<ServiceObserver, 'slowRequestMs' | 'tracer' | 'sessionResumed'>
type EventOf<Name extends keyof ClientEvents> = Parameters<ClientEvents[Name]>

export interface ServerObserver extends ClientEvents, TermObserver {
  /** Called after each event of the replica, so it must be cheap. */
  eventEnded(): void
  /** The replica has logged this line. */
  reported(line: LogLine): void
  /** An fsync of the log has completed. */
  synced(durationMs: number): void
  /** The event loop has run a tick this late. */
  stalled(lateMs: number): void
  dialFailed(serverId: number): void
  /** The committed or the pending configuration has changed. The arguments are the committed ones. */
  membershipChanged(before: Membership, after: Membership): void
  /** No further event follows. */
  replicaStopped(): void
}

/** The latency from which a request counts as slow; Infinity for never. */
export function slowRequestMsOf({ slowRequestMs }: Pick<ServerConfig, 'slowRequestMs'>): number {
  return slowRequestMs === 0 ? Infinity : slowRequestMs
}

export class ServerObservers implements ServerObserver, ServiceObserver {
  /** The request path reads this field and `tracer` directly. */
  slowRequestMs: number
  readonly tracer: RequestTracer | undefined
  readonly #observers: Partial<ServerObserver>[] = []

  constructor(slowRequestMs: number, tracer: RequestTracer | undefined) {
    this.slowRequestMs = slowRequestMs
    this.tracer = tracer
  }

  add(observer: Partial<ServerObserver>): void {
    this.#observers.push(observer)
  }

  termStarted(role: Role, epoch: number, leaderId: number): void {
    for (const observer of this.#observers) observer.termStarted?.(role, epoch, leaderId)
  }

  termEnded(): void {
    for (const observer of this.#observers) observer.termEnded?.()
  }

  eventEnded(): void {
    for (const observer of this.#observers) observer.eventEnded?.()
  }

  reported(line: LogLine): void {
    for (const observer of this.#observers) observer.reported?.(line)
  }

  synced(durationMs: number): void {
    for (const observer of this.#observers) observer.synced?.(durationMs)
  }

  stalled(lateMs: number): void {
    for (const observer of this.#observers) observer.stalled?.(lateMs)
  }

  dialFailed(serverId: number): void {
    for (const observer of this.#observers) observer.dialFailed?.(serverId)
  }

  membershipChanged(before: Membership, after: Membership): void {
    for (const observer of this.#observers) observer.membershipChanged?.(before, after)
  }

  replicaStopped(): void {
    for (const observer of this.#observers) observer.replicaStopped?.()
  }

  requestSlow(...event: EventOf<'requestSlow'>): void {
    for (const observer of this.#observers) observer.requestSlow?.(...event)
  }

  sessionConnected(...event: EventOf<'sessionConnected'>): void {
    for (const observer of this.#observers) observer.sessionConnected?.(...event)
  }

  sessionDisconnected(...event: EventOf<'sessionDisconnected'>): void {
    for (const observer of this.#observers) observer.sessionDisconnected?.(...event)
  }

  sessionEnding(...event: EventOf<'sessionEnding'>): void {
    for (const observer of this.#observers) observer.sessionEnding?.(...event)
  }
}
