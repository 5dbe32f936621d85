/**
 * Where a lone founder stores the addresses of the other members: `{"format":1,"credential":…,"addresses":[…]}` (ADR 98).
 *
 * The file must outlive the data directory, so it lies beside the join secret or the peer key store, without which the server cannot
 * start again. Its name is derived from the server's line, because several servers may share that directory.
 */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { rename, unlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { JoinError } from '@quorate/cluster/join/join-error'
import { parseJson } from '@quorate/protocol/platform/json'
import { formatHostPort, type HostPort, parseHostPort } from '@quorate/protocol/peer/host-port'
import * as v from 'valibot'
import { describeDiskError } from '../disk/disk-full.ts'
import { syncDirectory } from '../disk/durable-directory.ts'
import type { LogSink } from '../logging/server-log.ts'

const format = 1

export interface FormerMembersOptions {
  /** The join secret, or else the peer key store. */
  readonly credentialFile: string
  /** Derived from the join secret, if there is one. A new secret means a new ensemble, to which the file does not apply. */
  readonly linkKey: string | undefined
  /** What follows `server.N=` for this server. */
  readonly line: string
  readonly log: LogSink
}

const contentSchema = v.object({
  format: v.literal(format),
  credential: v.string(),
  addresses: v.array(
    v.pipe(
      v.string(),
      v.check((text) => parseHostPort(text) !== undefined),
    ),
  ),
})

export class FormerMembersFile {
  readonly path: string
  readonly #credential: string
  readonly #log: LogSink
  #hasReportedFailure = false

  constructor({ credentialFile, linkKey = '', line, log }: FormerMembersOptions) {
    this.path = join(dirname(credentialFile), `quorate-members-${fingerprintOf(line)}.json`)
    this.#credential = fingerprintOf(linkKey)
    this.#log = log
  }

  /**
   * Blocks, so it is only for a server that does not serve yet.
   * @throws JoinError JOIN_IDENTITY_BAD
   */
  read(): readonly HostPort[] {
    let value: unknown
    try {
      value = parseJson(readFileSync(this.path, 'utf8'))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    }
    if (!v.is(contentSchema, value)) {
      throw new JoinError(
        'JOIN_IDENTITY_BAD',
        `${this.path} shows that this server has been a member of an ensemble, but the file is unreadable, damaged or from a later release. Delete it, and name the other members in --join if they still exist.`,
      )
    }
    const { credential, addresses } = value
    return credential === this.#credential ? addresses.map((text) => parseHostPort(text)!) : []
  }

  /** Deletes the file if there is no address. It never rejects, because the directory may well be read-only. */
  async store(addresses: readonly HostPort[]): Promise<void> {
    if (addresses.length === 0) return await unlink(this.path).catch(() => {})
    const content = {
      format,
      credential: this.#credential,
      addresses: addresses.map(formatHostPort),
    }
    const temporary = `${this.path}.tmp`
    try {
      await writeFile(temporary, `${JSON.stringify(content)}\n`, { mode: 0o600, flush: true })
      await rename(temporary, this.path)
      await syncDirectory(dirname(this.path))
    } catch (error) {
      if (this.#hasReportedFailure) return
      this.#hasReportedFailure = true
      const message = `Cannot store the addresses of the other members in ${this.path}: ${describeDiskError(error)}. If this server loses its disk, it depends on them to contact it. Name them in --join at its next start.`
      this.#log.write({ level: 'info', code: 'JOIN_MEMBERS_NOT_STORED', message })
    }
  }
}

function fingerprintOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}
