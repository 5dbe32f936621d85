/** Reads the number of observers that the leader has published. */
import { type TlsOptions, ZooKeeper, ZooKeeperError } from '@quorate/client'
import { parseRegistry, registryPath } from '@quorate/cluster'

export interface Wanted {
  readonly count: number
  readonly reason: string | undefined
}

const deadlineMs = 5_000
/** Errors that mean that the leader has not published the observer count yet, or that an election is in progress. */
const transientCodes: readonly string[] = ['NoNode', 'ConnectionLoss', 'OperationTimeout']

export class WantedObserversReader {
  readonly #connect: () => ZooKeeper
  #client: ZooKeeper | undefined

  constructor(servers: string, tls: TlsOptions | undefined) {
    this.#connect = () => new ZooKeeper(servers, tls && { tls })
  }

  /** @returns undefined while the number is not known */
  async read(signal: AbortSignal): Promise<Wanted | undefined> {
    this.#client ??= this.#connect()
    try {
      const text = await this.#client.get(registryPath, { signal, deadlineMs })
      const { wantedObservers: count, decisions } = parseRegistry(text)
      const reason = decisions.findLast(({ action }) => action === 'scale')?.reason
      return count === undefined ? undefined : { count, reason }
    } catch (error) {
      if (error instanceof ZooKeeperError && transientCodes.includes(error.code)) return undefined
      await this.close()
      throw error
    }
  }

  async close(): Promise<void> {
    const client = this.#client
    this.#client = undefined
    await client?.close()
  }
}
