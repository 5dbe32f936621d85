/** The server's handle on one running data group, on whichever thread. It relays the group's reports. */
import { LogError } from '@quorate/log/log-error'
import type { LiveConfig } from '@quorate/config/reload/live-config'
import type { GroupId } from '@quorate/partition/model/records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { AuditSink } from '@quorate/replica/audit/audit-event'
import { ServerError } from '../lifecycle/server-error.ts'
import type { LogLine, LogSink } from '../logging/server-log.ts'
import type { Machine } from '../machine.ts'
import type { HostedFigures } from '../monitoring/group-figures.ts'
import type { Tracer } from '../core/tracer.ts'
import type { OpenGroupFeatures } from './group-server.ts'
import type { GroupFailure, GroupReport } from './group-messages.ts'

export interface GroupHost {
  readonly machine: Machine
  readonly serverId: number
  readonly log: LogSink
  readonly audit: AuditSink | undefined
  readonly tracer?: Tracer | undefined
  /** For a group on the main thread. A group's own thread loads them by itself. */
  readonly openFeatures: OpenGroupFeatures
  readonly figures: HostedFigures
  /** Runs an event of the root group's driver. */
  readonly enter: (event: () => void) => void
  readonly failed: (error: ServerError) => void
}

export abstract class HostedGroup {
  /** Resolves when the group has loaded its data or has ended. */
  readonly loaded: Promise<void>
  isEnded = false
  readonly #host: GroupHost
  readonly #group: GroupId
  readonly #loading = Promise.withResolvers<void>()
  #stopped: (() => void) | undefined
  #archivedZxid: Zxid = 0

  constructor(host: GroupHost, group: GroupId) {
    this.#host = host
    this.#group = group
    this.loaded = this.#loading.promise
  }

  stop(done: () => void): void {
    if (this.isEnded) return done()
    this.#stopped = done
    // A group that is stopping reports no figures, which must not count as a stall.
    this.#host.figures.ended(this.#group)
    this.requestStop()
  }

  report(report: GroupReport): void {
    switch (report.type) {
      case 'log':
        return this.#log(report.line)
      case 'audit':
        return this.#host.audit?.(report.events)
      case 'timing':
        return this.#host.tracer?.timed({ ...report.timing, group: this.#group })
      case 'figures':
        if (this.#stopped !== undefined) return
        return this.#host.figures.reported(this.#group, report.figures, report.digests)
      case 'loaded':
        return this.#loading.resolve()
      case 'failed':
        return this.#host.failed(this.#errorOf(report.failure))
      case 'stopped':
        return this.release()
    }
  }

  abstract reload(live: LiveConfig): void

  /** See `SpaceManager.archivedZxid`. */
  archived(zxid: Zxid): void {
    if (this.isEnded || zxid === this.#archivedZxid) return
    this.#archivedZxid = zxid
    this.sendArchived(zxid)
  }

  protected abstract sendArchived(zxid: Zxid): void

  protected abstract requestStop(): void

  /** The group has stopped. Frees what it has used, and then calls {@link ended}. */
  protected abstract release(): void

  protected ended(): void {
    this.isEnded = true
    this.#host.figures.ended(this.#group)
    this.#loading.resolve()
    this.#stopped?.()
  }

  #log(line: LogLine): void {
    const group = this.#group
    const message = `Group ${group}: ${line.message}`
    this.#host.log.write({ ...line, message, fields: { ...line.fields, group } })
  }

  #errorOf({ code, exitCode, message, isDiskFull, hasMetDamage }: GroupFailure): ServerError {
    const damage = hasMetDamage === true ? new LogError('DATA_DAMAGED', message) : undefined
    const cause = isDiskFull ? Object.assign(new Error(message), { code: 'ENOSPC' }) : damage
    return new ServerError(code, exitCode, `Group ${this.#group}: ${message}`, { cause })
  }
}
