/** Runs one undo, export, import or preview at a time: first those of administrators, and then one for each other login, in order of arrival. */
import type { Credentials } from '../../access/access.ts'
import { treeError } from '../tree/tree-error.ts'

/** Fewer than the sessions of one address, so that one is left for an administrator. Its session bounds its own requests. */
const lengthMax = 8

export class JobQueue {
  /** The first entry is running. */
  readonly #entries: { user: Credentials; displaced: AbortController; start(): void }[] = []

  /** @param job gets a signal that aborts when an administrator waits for it @throws HttpError `BUSY` */
  async run<T>(user: Credentials, job: (displaced: AbortSignal) => Promise<T>): Promise<T> {
    const entries = this.#entries
    const displaced = new AbortController()
    const hasEntry = entries.some(
      (it) => it.user.digest === user.digest && it.user.certificateName === user.certificateName,
    )
    if (!user.isAdministrator && (hasEntry || entries.length >= lengthMax))
      throw treeError('BUSY', 'This server is running another undo, export or import. Retry later.')
    if (user.isAdministrator && !entries[0]?.user.isAdministrator) entries[0]?.displaced.abort()
    await new Promise<void>((start) => {
      if (entries.push({ user, displaced, start }) === 1) start()
    })
    return await job(displaced.signal).finally(() => {
      entries.shift()
      entries.sort((a, b) => Number(b.user.isAdministrator) - Number(a.user.isAdministrator))
      entries[0]?.start()
    })
  }
}
