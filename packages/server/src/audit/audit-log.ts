/** The audit log of one server: a line of tab-separated `name=value` fields for each event, as in Apache ZooKeeper. */
import { userInfo } from 'node:os'
import type { AuditConfig } from '@quorate/config/security/security-config'
import { printableText } from '@quorate/log/tools/printable-text'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import type { AuditEvent } from '@quorate/replica/audit/audit-event'
import type { LogSink } from '../logging/server-log.ts'
import { AuditFile } from './audit-file.ts'

type Fields = Readonly<Record<string, string | undefined>>

export interface AuditEntry extends Omit<AuditEvent, 'operation'> {
  readonly operation: AuditEvent['operation'] | 'changeAccess' | 'reloadConfig' | 'forgetHistory'
  /** For `changeAccess` and `reloadConfig`, which only Quorate has: what has changed. */
  readonly change?: string | undefined
}

/** In each period, this many sources of failed logins get entries of their own. */
const loginSourcesMax = 100
const loginPeriodMs = 60_000

export class AuditLog {
  readonly #file: AuditFile
  readonly #serverUser = printableText(systemUser())
  /** The failed logins of this period that have no entry yet. */
  readonly #repeatsBySource = new Map<string, { readonly fields: Fields; count: number }>()
  #periodTimer: NodeJS.Timeout | undefined
  #hasStarted = false

  /** @throws Error if the file cannot be opened */
  constructor(config: AuditConfig, log: LogSink) {
    this.#file = new AuditFile(config, log, (count) =>
      this.#serverEntry({ operation: 'auditEntriesLost', count: String(count), result: 'failure' }),
    )
  }

  readonly record: (events: readonly AuditEntry[]) => void = (events) => {
    for (const event of events)
      if (event.operation === 'login') this.#loginFailed(this.#fieldsOf(event))
      else this.#file.add(entry(this.#fieldsOf(event)))
    this.#file.flush()
  }

  /** Only the first call counts: a restart on a full disk is not a start of the server. */
  serverStarted(): void {
    if (this.#hasStarted) return
    this.#hasStarted = true
    this.#file.add(this.#serverEntry({ operation: 'serverStart', result: 'success' }))
    this.#file.flush()
  }

  /** Records the stop of the server, or the failure of its start. */
  close(): void {
    this.#endPeriod()
    const fields = this.#hasStarted
      ? { operation: 'serverStop', result: 'invoked' }
      : { operation: 'serverStart', result: 'failure' }
    this.#file.add(this.#serverEntry(fields))
    this.#file.close()
  }

  /** Anyone can fail to log in, so only a source's first failure in a period is written at once. The rest are summed up. */
  #loginFailed(first: Fields): void {
    this.#periodTimer ??= setTimeout(() => this.#endPeriod(), loginPeriodMs).unref()
    const repeats = this.#repeatsBySource
    const source = `${first['scheme']} ${first['user']}`
    const known = repeats.get(source) ?? repeats.get('others')
    if (known !== undefined) return void known.count++
    this.#file.add(entry(first))
    repeats.set(source, { fields: { ...first, session: undefined }, count: 0 })
    if (repeats.size === loginSourcesMax)
      repeats.set('others', { fields: { operation: 'login', result: 'failure' }, count: 0 })
  }

  #endPeriod(): void {
    clearTimeout(this.#periodTimer)
    this.#periodTimer = undefined
    for (const { fields, count } of this.#repeatsBySource.values())
      if (count > 0) this.#file.add(entry({ ...fields, count: String(count) }))
    this.#repeatsBySource.clear()
    this.#file.flush()
  }

  #serverEntry(fields: Fields): string {
    return entry({ user: this.#serverUser, ...fields })
  }

  #fieldsOf(event: AuditEntry): Fields {
    const { session, users, ip, operation, znode, znodeType, acl, change, result } = event
    return {
      session,
      user: users?.map(userText).join(',') ?? this.#serverUser,
      ip,
      operation,
      scheme: event.scheme,
      znode: znode && printableText(znode),
      znode_type: znodeType,
      acl: acl && printableText(acl),
      change: change && printableText(change),
      result,
    }
  }
}

/** @param fields already escaped */
function entry(fields: Fields): string {
  let text = ''
  for (const [name, value] of Object.entries(fields))
    if (value !== undefined) text += `${text === '' ? '' : '\t'}${name}=${value}`
  return `${new Date().toISOString()} INFO audit: ${text}\n`
}

/** A client chooses its digest name freely. The name must not read as two users, or as a certificate's subject. */
function userText({ scheme, name }: { readonly scheme: string; readonly name: string }): string {
  const text = printableText(name)
  if (scheme !== 'digest') return text
  return text.replaceAll(',', String.raw`\u002c`).replaceAll('=', String.raw`\u003d`)
}

function systemUser(): string {
  // A container may run under an ID that has no name.
  return ifReadable(() => userInfo().username) ?? String(process.getuid?.())
}
