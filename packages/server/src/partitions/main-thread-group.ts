/**
 * A data group on the server's main thread. Its replica uses the sockets directly, and the gateway reaches it through the same pipe as
 * the root group.
 *
 * 1. An event of the group may run within an event of the root group's driver, but never the other way round.
 */
import type { LiveConfig } from '@quorate/config/reload/live-config'
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import { connectPipe } from '@quorate/partition/channel/pipe'
import type {
  LinkKind,
  LocalReplica,
  ReplicaStart,
} from '@quorate/partition/hosting/local-replicas'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Machine } from '../machine.ts'
import type { GroupReport, GroupSetup } from './group-messages.ts'
import { type GroupOwner, GroupServer } from './group-server.ts'
import { type GroupHost, HostedGroup } from './hosted-group.ts'

export class MainThreadGroup extends HostedGroup implements LocalReplica, GroupOwner {
  readonly machine: Machine
  readonly #host: GroupHost
  readonly #start: ReplicaStart
  readonly #opening: Promise<void>
  /** A replica that fails closes neither its links nor its attempts to connect. */
  readonly #links = new Set<PeerLink>()
  readonly #diallings = new Set<Dialling>()
  #server: GroupServer | undefined

  constructor(host: GroupHost, start: ReplicaStart, setup: GroupSetup) {
    super(host, start.group)
    this.machine = host.machine
    this.#host = host
    this.#start = start
    this.#opening = this.#open(setup)
  }

  /** While the group's directory is being created, the link is closed, and the peer dials again. */
  accept(kind: LinkKind, link: PeerLink): PeerLinkListener {
    return this.#attach(link, () => this.#server!.accept(kind, link))
  }

  /** A delivery follows the current event, which saves an event-loop iteration. The gateway writes only once per iteration. */
  dialChannel(listener: DialListener): Dialling {
    const defer = (run: () => void): void => queueMicrotask(() => this.#host.enter(run))
    return connectPipe(defer, listener, (link) => this.accept('channel', link), {
      answersAtOnce: true,
    })
  }

  dial(kind: LinkKind, serverId: number, listener: DialListener): Dialling {
    let attempt: Dialling | undefined
    const dial = (): void => {
      attempt = this.#start.dial(kind, serverId, {
        opened: (link) => {
          this.#diallings.delete(dialling)
          return this.#attach(link, () => listener.opened(link))
        },
        failed: (reason) => {
          this.#diallings.delete(dialling)
          this.#server!.enter(() => listener.failed(reason))
        },
      })
    }
    const immediate = setImmediate(() => this.#host.enter(dial))
    const dialling: Dialling = {
      cancel: () => {
        if (!this.#diallings.delete(dialling)) return
        clearImmediate(immediate)
        attempt?.cancel()
      },
    }
    this.#diallings.add(dialling)
    return dialling
  }

  override report(report: GroupReport): void {
    // The server reacts to these with events of the root group's driver.
    if (report.type === 'failed' || report.type === 'stopped')
      queueMicrotask(() => super.report(report))
    else super.report(report)
  }

  reload(live: LiveConfig): void {
    void this.#opening.then(() => this.#server?.reload(live))
  }

  protected sendArchived(zxid: Zxid): void {
    void this.#opening.then(() => this.#server?.archived(zxid))
  }

  protected requestStop(): void {
    void this.#opening.then(() => this.#server?.stop())
  }

  protected release(): void {
    for (const dialling of this.#diallings) dialling.cancel()
    for (const link of this.#links) link.close()
    this.ended()
  }

  async #open(setup: GroupSetup): Promise<void> {
    this.#server = await GroupServer.open(setup, this, this.#host.openFeatures)
    this.#server?.start()
  }

  /** Closes the link if the replica is not running. */
  #attach(link: PeerLink, accept: () => PeerLinkListener): PeerLinkListener {
    const server = this.#server
    let listener: PeerLinkListener | undefined
    server?.enter(() => (listener = accept()))
    if (listener === undefined) link.close()
    else this.#links.add(link)
    const enter = (event: () => void): void => listener && server!.enter(event)
    return {
      received: (bytes, start, end) => enter(() => listener!.received(bytes, start, end)),
      drained: () => enter(() => listener!.drained()),
      closed: (reason) => {
        this.#links.delete(link)
        enter(() => listener!.closed(reason))
      },
    }
  }
}
