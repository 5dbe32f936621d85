/** The entry point of a data group's thread. The thread has no sockets: all links use the pipe. */
import { type MessagePort, workerData } from 'node:worker_threads'
import type { Dialling, DialListener } from '@quorate/consensus/engine/peer-link'
import type { LinkKind } from '@quorate/partition/hosting/local-replicas'
import { onProgress, progressed } from '../event-loop/progress.ts'
import { holdTimers, releaseTimers } from '../event-loop/timers.ts'
import { openGroupFeatures } from '../features/group-features.ts'
import { type Machine, thisMachine } from '../machine.ts'
import type { FromGroup, GroupReport, GroupSetup, ToGroup } from './group-messages.ts'
import { type GroupOwner, GroupServer } from './group-server.ts'
import { ThreadPipe } from './pipe/thread-pipe.ts'

class GroupWorker implements GroupOwner {
  readonly machine: Machine = thisMachine
  readonly #port: MessagePort
  readonly #listenerByLinkId = new Map<number, DialListener>()
  #server!: GroupServer
  /** Undefined until the server is open. The port queues the main thread's messages until then. */
  #pipe: ThreadPipe<ToGroup, FromGroup> | undefined
  #lastLinkId = 0

  constructor(port: MessagePort) {
    this.#port = port
  }

  async run(setup: GroupSetup): Promise<void> {
    const server = await GroupServer.open(setup, this, openGroupFeatures)
    if (server === undefined) return
    this.#server = server
    this.#pipe = new ThreadPipe({
      port: this.#port,
      enter: (event) => server.enter(event),
      received: (message) => this.#received(message),
    })
    server.start()
    // This listener runs after the one that writes the heartbeats.
    onProgress(() => this.#pipe!.flush())
  }

  report(report: GroupReport): void {
    if (this.#pipe === undefined) this.#port.postMessage(report)
    else this.#pipe.send(report)
  }

  /** The main thread owns the sockets, and dials on the group's behalf. */
  dial(kind: LinkKind, serverId: number, listener: DialListener): Dialling {
    const linkId = (this.#lastLinkId = (this.#lastLinkId + 2) >>> 0)
    this.#listenerByLinkId.set(linkId, listener)
    this.#pipe!.send({ type: 'dial', linkId, kind, serverId })
    return {
      cancel: () => {
        if (this.#listenerByLinkId.delete(linkId)) this.#pipe!.send({ type: 'cancel', linkId })
      },
    }
  }

  #received(message: ToGroup): void {
    if (message.type === 'stop') return void this.#server.stop()
    if (message.type === 'reload') return this.#server.reload(message.live)
    if (message.type === 'archived') return this.#server.archived(message.zxid)
    if (message.type === 'caught-up') return releaseTimers()
    if (message.type === 'busy') {
      holdTimers()
      return progressed()
    }
    // Undefined if the attempt was cancelled while the answer was on its way.
    const listener = this.#listenerByLinkId.get(message.linkId)
    this.#listenerByLinkId.delete(message.linkId)
    if (message.type === 'unreachable')
      return this.#server.enter(() => listener?.failed(message.reason))
    const link = this.#pipe!.open(message.linkId)
    if (message.type === 'accept') {
      link.remoteAddress = message.remoteAddress
      link.mayClaim = (serverId) => serverId === message.serverId
      link.offer(() => this.#server.accept(message.kind, link))
    } else if (listener === undefined) link.close()
    else link.offer(() => listener.opened(link))
  }
}

const { port, setup } = workerData as { readonly port: MessagePort; readonly setup: GroupSetup }
await new GroupWorker(port).run(setup)
