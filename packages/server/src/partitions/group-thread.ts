/** The main thread's handle on one running data group. It connects the group's links to sockets, and relays its reports. */
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads'
import type {
  Dialling,
  DialListener,
  LogCode,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus'
import type { LinkKind, LocalReplica, ReplicaStart } from '@quorate/partition'
import type { AuditSink } from '@quorate/replica'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import type { LogLine, LogSink } from '../logging/server-log.ts'
import { type Machine, thisMachine } from '../machine.ts'
import type { FromGroup, GroupFailure, GroupSetup, ToGroup } from './group-messages.ts'
import { GroupServer } from './group-server.ts'
import { bridge } from './pipe/bridge.ts'
import type { ThreadLink } from './pipe/thread-link.ts'
import { ThreadPipe } from './pipe/thread-pipe.ts'

export interface GroupThreadHost {
  /** Only the real machine can be used from another thread. With any other, the groups run on the main thread. */
  readonly machine: Machine
  readonly serverId: number
  readonly log: LogSink<LogCode>
  readonly audit: AuditSink | undefined
  /** Runs an event of the root group's driver. */
  readonly enter: (event: () => void) => void
  readonly failed: (error: ServerError) => void
}

const workerFiles = ['./group-worker.ts', './group-worker.js'] as const

export class GroupThread implements LocalReplica {
  /** Resolves when the group has loaded its data or has ended. */
  readonly loaded: Promise<void>
  readonly #host: GroupThreadHost
  readonly #start: ReplicaStart
  readonly #port: Worker | MessagePort
  readonly #pipe: ThreadPipe<FromGroup, ToGroup>
  readonly #diallingByLinkId = new Map<number, Dialling>()
  readonly #loading = Promise.withResolvers<void>()
  #stopped: (() => void) | undefined
  #lastLinkId = 1
  #isEnded = false

  constructor(host: GroupThreadHost, start: ReplicaStart, setup: GroupSetup) {
    this.#host = host
    this.#start = start
    this.loaded = this.#loading.promise
    this.#port = host.machine === thisMachine ? this.#spawn(setup) : this.#runHere(setup)
    this.#pipe = new ThreadPipe({
      port: this.#port,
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

  stop(done: () => void): void {
    if (this.#isEnded) return done()
    this.#stopped = done
    this.#pipe.send({ type: 'stop' })
  }

  #spawn(setup: GroupSetup): Worker {
    const file = new URL(workerFiles[import.meta.url.endsWith('.ts') ? 0 : 1], import.meta.url)
    // A thread inherits the options of its process, and `--input-type` forbids a file as the entry point.
    const worker = new Worker(`import(${JSON.stringify(file.href)})`, {
      eval: true,
      workerData: setup,
      name: `group ${setup.group}`,
    })
    worker.on('error', (cause: Error) => {
      const message = `The thread of group ${setup.group} has failed: ${cause.stack ?? cause.message}`
      this.#host.failed(
        new ServerError('PARTITION_FAILED', ExitCode.unexpectedError, message, { cause }),
      )
    })
    worker.once('exit', () => this.#ended())
    return worker
  }

  #runHere(setup: GroupSetup): MessagePort {
    const { port1, port2 } = new MessageChannel()
    port1.once('close', () => this.#ended())
    void GroupServer.run(setup, port2, this.#host.machine)
    return port1
  }

  #open(kind: LinkKind, serverId: number, remoteAddress: string | undefined): ThreadLink {
    const linkId = (this.#lastLinkId = (this.#lastLinkId + 2) >>> 0)
    const link = this.#pipe.open(linkId)
    if (this.#isEnded) link.close()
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
      case 'log':
        return this.#log(message.line)
      case 'audit':
        return this.#host.audit?.(message.events)
      case 'loaded':
        return this.#loading.resolve()
      case 'failed':
        return this.#host.failed(this.#errorOf(message.failure))
      case 'stopped':
        return this.#port instanceof Worker ? void this.#port.terminate() : this.#port.close()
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

  #log(line: LogLine<LogCode>): void {
    const { group } = this.#start
    const message = `Group ${group}: ${line.message}`
    this.#host.log.write({ ...line, message, fields: { ...line.fields, group } })
  }

  #errorOf({ code, exitCode, message, isDiskFull }: GroupFailure): ServerError {
    const cause = isDiskFull ? Object.assign(new Error(message), { code: 'ENOSPC' }) : undefined
    return new ServerError(code, exitCode, `Group ${this.#start.group}: ${message}`, { cause })
  }

  #ended(): void {
    this.#isEnded = true
    for (const dialling of this.#diallingByLinkId.values()) dialling.cancel()
    this.#diallingByLinkId.clear()
    this.#pipe.closeLinks()
    this.#loading.resolve()
    this.#stopped?.()
  }
}
