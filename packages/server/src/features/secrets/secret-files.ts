/** Writes the ensemble's secret and the administrator's password in the background, and again after a failure. */
import type { SessionProtection } from '@quorate/cluster/join/session-secret'
import type { ServerCore } from '../../core/server-core.ts'
import { describeDiskError } from '../../disk/disk-full.ts'
import { issuesComputed } from '../../secrets/ensemble-secret.ts'

export class SecretFiles {
  /** Resolves when the writes so far have ended. It never rejects. */
  saved: Promise<void> = Promise.resolve()
  readonly #core: ServerCore
  #protection: SessionProtection
  #hasFailed = false
  #isRetryDue = false
  #isClosed = false

  constructor(core: ServerCore) {
    this.#core = core
    this.#protection = core.security.sessionKeys!.secret.protection
  }

  adoptPassword(password: string): void {
    const { security, driver } = this.#core
    security.administrator!.adopt(password)
    driver.replica.replaceSuperDigest(security.administrator!.superDigest)
    this.save()
  }

  save(): void {
    if (this.#isClosed) return
    this.#reportProtection()
    this.saved = this.saved.then(() => this.#write())
  }

  retry(): void {
    if (!this.#isRetryDue) return
    this.#isRetryDue = false
    this.save()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.saved
  }

  async #write(): Promise<void> {
    const { security, config, log } = this.#core
    try {
      await security.administrator!.save(log)
      await security.sessionKeys!.save()
      this.#hasFailed = false
    } catch (error) {
      const message = `Cannot store the ensemble's secret or the administrator's password in ${config.dataDir}: ${describeDiskError(error)}. The server keeps trying.`
      if (!this.#hasFailed) log.write({ level: 'warn', code: 'SECRET_NOT_STORED', message })
      this.#hasFailed = true
      this.#isRetryDue = true
    }
  }

  #reportProtection(): void {
    const { protection, isSettled } = this.#core.security.sessionKeys!.secret
    const before = this.#protection
    this.#protection = protection
    if (protection === before || !isSettled || issuesComputed(before)) return
    const isRequired = protection === 'require'
    this.#core.log.write({
      level: isRequired ? 'info' : 'warn',
      code: 'SESSION_PROTECTION_CHANGED',
      message: isRequired
        ? 'This server now accepts only secret session passwords.'
        : "A member issues Apache ZooKeeper's session passwords, which anyone can compute, so this server accepts them again. Once all members run this release of Quorate, set quorate.sessionProtection=require on each.",
      fields: { protection },
    })
  }
}
