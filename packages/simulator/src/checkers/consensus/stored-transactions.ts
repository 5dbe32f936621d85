import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Observation, StoreChanged } from '../../history/observation.ts'
import { formatZxid, type TxnChronicle } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

interface ServerStore {
  isInTerm: boolean
  /** The end of the durable log. Undefined until the process has loaded it. */
  durableZxid: Zxid | undefined
  /** Undefined until the process has opened a store. */
  storedZxid: Zxid | undefined
  /** The snapshot that the store was built from, which need not be committed. */
  baseZxid: Zxid
}

/**
 * The key-value store cannot undo a transaction, and the transaction log is its only write-ahead log.
 *
 * 1. A flush contains only transactions that are durable in the server's own log. During a load, that is the log that the load finds.
 * 2. A flush contains only committed transactions. The exception is a server that is not serving and whose changes may not fit its cache.
 * 3. When a server starts to serve, its store holds only committed transactions.
 * 4. A checkpoint holds only committed transactions, or the snapshot that the store was built from.
 * 5. A flush never moves the store backwards.
 */
export class StoredTransactions implements Checker {
  readonly name = 'stored-transactions'
  readonly reads: Checker['reads'] = [
    'storeChanged',
    'synced',
    'ledgerTruncated',
    'loaded',
    'recovered',
    'termStarted',
    'termEnded',
    'serverEnded',
  ]
  readonly #chronicle: TxnChronicle
  readonly #servers = new Map<string, ServerStore>()

  constructor(chronicle: TxnChronicle) {
    this.#chronicle = chronicle
  }

  observe(observation: Observation): string | undefined {
    if (!('server' in observation)) return undefined
    const problem = this.#problem(this.#server(observation.server), observation)
    return problem === undefined ? undefined : `${observation.server} ${problem}`
  }

  #problem(server: ServerStore, observation: Observation): string | undefined {
    switch (observation.type) {
      case 'storeChanged':
        return this.#changed(server, observation)
      case 'synced':
        server.durableZxid = observation.zxid
        return undefined
      case 'ledgerTruncated':
        return this.#loaded(server, observation.zxid)
      case 'loaded':
        return this.#loaded(server, observation.view.lastZxid)
      case 'recovered':
        return this.#loaded(server, observation.view.lastZxid) ?? this.#serves(server)
      case 'termStarted':
        return this.#serves(server)
      case 'termEnded':
        server.isInTerm = false
        return undefined
      case 'serverEnded':
        server.isInTerm = false
        server.durableZxid = server.storedZxid = undefined
        return undefined
      default:
        return undefined
    }
  }

  #changed(server: ServerStore, { cause, zxid, mayOverflow }: StoreChanged): string | undefined {
    const { storedZxid = 0, durableZxid = Infinity } = server
    const isCommitted = this.#chronicle.isCommitted(zxid)
    server.storedZxid = zxid
    if (cause === 'replaced') server.baseZxid = zxid
    if (cause === 'checkpointed' && !isCommitted && zxid !== server.baseZxid)
      return `saves a checkpoint at ${formatZxid(zxid)}, which is not committed`
    if (cause !== 'flushed') return undefined
    const flush = `flushes ${formatZxid(zxid)} to its store`
    if (zxid < storedZxid) return `${flush}, which already held ${formatZxid(storedZxid)}`
    if (zxid > durableZxid)
      return `${flush}, but its log is durable only up to ${formatZxid(durableZxid)}`
    if (isCommitted || (mayOverflow && !server.isInTerm)) return undefined
    return `${flush}, but that transaction is not committed`
  }

  #loaded(server: ServerStore, zxid: Zxid): string | undefined {
    const { storedZxid = 0 } = server
    server.durableZxid = zxid
    if (storedZxid <= zxid) return undefined
    return `has ${formatZxid(storedZxid)} in its store, but its log ends at ${formatZxid(zxid)}`
  }

  #serves(server: ServerStore): string | undefined {
    const { storedZxid = 0 } = server
    server.isInTerm = true
    if (this.#chronicle.isCommitted(storedZxid)) return undefined
    return `serves with ${formatZxid(storedZxid)} in its store, which is not committed`
  }

  #server(name: string): ServerStore {
    let server = this.#servers.get(name)
    if (server === undefined) {
      server = { isInTerm: false, durableZxid: undefined, storedZxid: undefined, baseZxid: 0 }
      this.#servers.set(name, server)
    }
    return server
  }
}
