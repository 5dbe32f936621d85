/** A data group on a thread of its own. The main thread connects the group's links to sockets. */
import { Worker } from 'node:worker_threads'
import type { Dialling, DialListener, PeerLink, PeerLinkListener } from '@quorate/consensus'
import type { LinkKind, LocalReplica, ReplicaStart } from '@quorate/partition'
import { startSharingPool } from '../disk/pool-shares.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import type { FromGroup, GroupSetup, ToGroup } from './group-messages.ts'
import { type GroupHost, HostedGroup } from './hosted-group.ts'
import { bridge } from './pipe/bridge.ts'
import type { ThreadLink } from './pipe/thread-link.ts'
import { ThreadPipe } from './pipe/thread-pipe.ts'

const workerFiles = ['./group-worker.ts', './group-worker.js'] as const

export class GroupThread extends HostedGroup implements LocalReplica {
  readonly #host: GroupHost
  readonly #start: ReplicaStart
  readonly #worker: Worker
  readonly #pipe: ThreadPipe<FromGroup, ToGroup>
  readonly #diallingByLinkId = new Map<number, Dialling>()
  #lastLinkId = 1

  constructor(host: GroupHost, start: ReplicaStart, setup: GroupSetup) {
    super(host, start.group)
    this.#host = host
    this.#start = start
    this.#worker = this.#spawn(setup)
    this.#pipe = new ThreadPipe({
      port: this.#worker,
      enter: host.enter,
      received: (message) => this.#received(message),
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

  protected requestStop(): void {
    this.#pipe.send({ type: 'stop' })
  }

  protected release(): void {
    void this.#worker.terminate()
  }

  #spawn(setup: GroupSetup): Worker {
    const file = new URL(workerFiles[import.meta.url.endsWith('.ts') ? 0 : 1], import.meta.url)
    // A thread inherits the options of its process, and `--input-type` forbids a file as the entry point.
    const worker = startSharingPool(
      () =>
        new Worker(`import(${JSON.stringify(file.href)})`, {
          eval: true,
          workerData: setup,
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
    for (const dialling of this.#diallingByLinkId.values()) dialling.cancel()
    this.#diallingByLinkId.clear()
    this.#pipe.closeLinks()
    this.ended()
  }
}
