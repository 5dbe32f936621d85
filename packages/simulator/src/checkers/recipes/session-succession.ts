import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { CommittedTree } from '../../history/committed-tree.ts'
import type { NodesKept } from '../../history/healing-observation.ts'
import type { ModelChange } from '../../history/model-tree.ts'
import type { Invoked, Observation } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import { type Checker, committingTypes } from '../checker.ts'

/**
 * A client does no harm when it replaces a session that it has abandoned.
 *
 * 1. A node that the client keeps, such as a registration, is missing only after the servers have expired its session. The client replaces
 *    it in one transaction, and before it closes that session.
 * 2. No other client deletes that node.
 * 3. The client does not ask to close a session while a job that began in it is still running.
 */
export class SessionSuccession implements Checker {
  readonly name = 'session-succession'
  readonly reads: Checker['reads'] = [
    ...committingTypes,
    'connected',
    'invoked',
    'jobChanged',
    'nodesKept',
  ]
  readonly #committed: CommittedTree
  readonly #kept: NodesKept[] = []
  readonly #clientBySession = new Map<SessionId, string>()
  readonly #sessionByJob = new Map<string, SessionId>()
  /** The sessions that their clients have asked to close. A partitioned history does not tell a close from an expiry. */
  readonly #closed = new Set<SessionId>()
  #changeCount = 0

  constructor(committed: CommittedTree) {
    this.#committed = committed
  }

  observe(observation: Observation): string | undefined {
    const { changes } = this.#committed.now
    while (this.#changeCount < changes.length) {
      const change = changes[this.#changeCount++]!
      const problem = change.type === 'deleted' ? this.#deleted(change) : undefined
      if (problem !== undefined) return problem
    }
    if (observation.type === 'invoked') return this.#invoked(observation)
    if (observation.type === 'nodesKept') this.#kept.push(observation)
    else if (observation.type === 'connected')
      this.#clientBySession.set(observation.session, observation.client)
    else if (observation.type === 'jobChanged') {
      const job = `${observation.client} under ${observation.recipe}`
      if (observation.state === 'ended') this.#sessionByJob.delete(job)
      else this.#sessionByJob.set(job, observation.session)
    }
    return undefined
  }

  #invoked({ client, session, operation }: Invoked): string | undefined {
    if (operation.type !== 'closeSession') return undefined
    this.#closed.add(session)
    const [job] = [...this.#sessionByJob].find(([, it]) => it === session) ?? []
    return job && `${client} closes session ${session}, although the job of ${job} is still running`
  }

  #deleted({ path, node, header }: ModelChange): string | undefined {
    const owner = this.#clientBySession.get(node.owner)
    const isKept = this.#kept.some(
      (it) => it.client === owner && `${path}/`.startsWith(`${it.path}/`),
    )
    const isRequested = header.cxid !== 0
    if (!isKept || !(isRequested || this.#closed.has(node.owner))) return undefined
    const at = formatZxid(header.zxid)
    const deleter = isRequested ? this.#clientBySession.get(header.clientId) : owner
    if (deleter !== owner) return `${deleter} has deleted ${path} of ${owner} at ${at}`
    return this.#committed.nodeAt(path, header.zxid) === undefined
      ? `${owner} has left a gap in ${path} at ${at}, although its session had not expired`
      : undefined
  }
}
