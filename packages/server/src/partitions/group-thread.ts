/** A data group on a thread of its own. The main thread connects the group's links to sockets. */
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads'
import type { LiveConfig } from '@quorate/config/reload/live-config'
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import type {
  LinkKind,
  LocalReplica,
  ReplicaStart,
} from '@quorate/partition/hosting/local-replicas'
import { entryScript } from '@quorate/protocol/platform/entry-point'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { startSharingPool } from '../disk/pool-shares.ts'
import { onProgress } from '../event-loop/progress.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import type { FromGroup, GroupSetup, ToGroup } from './group-messages.ts'
import { type GroupHost, HostedGroup } from './hosted-group.ts'
import { bridge } from './pipe/bridge.ts'
import type { ThreadLink } from './pipe/thread-link.ts'
import { ThreadPipe } from './pipe/thread-pipe.ts'

/** The group is notified of an event-loop iteration of the main thread that lasts this long. */
const busyMs = 80

export class GroupThread extends HostedGroup implements LocalReplica {
  readonly #host: GroupHost
  readonly #start: ReplicaStart
  readonly #worker: Worker
  readonly #pipe: ThreadPipe<FromGroup, ToGroup>
  readonly #diallingByLinkId = new Map<number, Dialling>()
  readonly #stopRelaying: () => void
  #lastLinkId = 1
  #isBusy = false

  constructor(host: GroupHost, start: ReplicaStart, setup: GroupSetup) {
    super(host, start.group)
    this.#host = host
    this.#start = start
    const { port1, port2 } = new MessageChannel()
    this.#worker = this.#spawn(setup, port2)
    this.#pipe = new ThreadPipe({
      port: port1,
      enter: host.enter,
      received: (message) => this.#received(message),
    })
    this.#stopRelaying = onProgress((blockedMs) => {
      if (blockedMs >= busyMs) this.#relayHeartbeats()
    })
  }

  accept(kind: LinkKind, link: PeerLink, serverId: number): PeerLinkListener {
    return bridge(link, this.#open(kind, serverId, link.remoteAddress))
  }

  dialChannel(listener: DialListener): Dialling {
    const immediate = setImmediate(() => {
      const link = this.#open('channel', this.#host.serverId, undefined)
      link.offer(() => listener.opened(link))
    })
    return { cancel: () => clearImmediate(immediate) }
  }

  reload(live: LiveConfig): void {
    this.#pipe.send({ type: 'reload', live })
  }

  protected sendArchived(zxid: Zxid): void {
    this.#pipe.send({ type: 'archived', zxid })
  }

  protected requestStop(): void {
    this.#pipe.send({ type: 'stop' })
  }

  protected release(): void {
    void this.#worker.terminate()
  }

  /** Keeps the group and its peers from blaming each other for the silence of this thread. */
  #relayHeartbeats(): void {
    this.#pipe.forwardEarly()
    this.#pipe.send({ type: 'busy' })
    if (this.#isBusy) return
    this.#isBusy = true
    // The sockets are read between the two callbacks.
    setImmediate(setImmediate, () => {
      this.#isBusy = false
      this.#pipe.send({ type: 'caught-up' })
    })
  }

  #spawn(setup: GroupSetup, port: MessagePort): Worker {
    const worker = startSharingPool(
      () =>
        new Worker(entryScript(import.meta, './group-worker.ts'), {
          eval: true,
          workerData: { port, setup },
          transferList: [port],
          name: `group ${setup.group}`,
        }),
    )
    worker.on('error', (cause: Error) => {
      const message = `The thread of group ${setup.group} has failed: ${cause.stack ?? cause.message}`
      this.#host.failed(
        new ServerError('PARTITION_FAILED', ExitCode.unexpectedError, message, { cause }),
      )
    })
    worker.once('exit', () => this.#exited())
    return worker
  }

  #open(kind: LinkKind, serverId: number, remoteAddress: string | undefined): ThreadLink {
    const linkId = (this.#lastLinkId = (this.#lastLinkId + 2) >>> 0)
    const link = this.#pipe.open(linkId)
    if (this.isEnded) link.close()
    else this.#pipe.send({ type: 'accept', linkId, kind, serverId, remoteAddress })
    return link
  }

  #received(message: FromGroup): void {
    switch (message.type) {
      case 'dial':
        return this.#host.enter(() => this.#dial(message.linkId, message.kind, message.serverId))
      case 'cancel':
        this.#diallingByLinkId.get(message.linkId)?.cancel()
        return void this.#diallingByLinkId.delete(message.linkId)
      default:
        return this.report(message)
    }
  }

  #dial(linkId: number, kind: LinkKind, serverId: number): void {
    const dialling = this.#start.dial(kind, serverId, {
      opened: (link) => {
        this.#diallingByLinkId.delete(linkId)
        this.#pipe.send({ type: 'opened', linkId })
        return bridge(link, this.#pipe.open(linkId))
      },
      failed: (reason) => {
        this.#diallingByLinkId.delete(linkId)
        this.#pipe.send({ type: 'unreachable', linkId, reason })
      },
    })
    this.#diallingByLinkId.set(linkId, dialling)
  }

  #exited(): void {
    this.#stopRelaying()
    this.#pipe.deliverAll()
    for (const dialling of this.#diallingByLinkId.values()) dialling.cancel()
    this.#diallingByLinkId.clear()
    this.#pipe.closeLinks()
    this.ended()
  }
}
