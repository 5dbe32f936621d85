/**
 * Decides which recorded results the client of one outcome query may see, by the rules of the replica's `OutcomeAccess`. Unlike there,
 * a created path always needs its proof, because the nodes above it are in several groups, whose zxids cannot be compared.
 */
import { Perms } from '@quorate/protocol/client/acl'
import { burstWritesMax } from '@quorate/protocol/client/bursts'
import { createdPathsProof, withoutSequenceNumber } from '@quorate/protocol/client/outcome-records'
import { bytesEqual } from '@quorate/protocol/jute/bytes'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { disclosureOf } from '@quorate/replica/requests/outcome-access'
import { isSuper } from '@quorate/tree/acl/identity'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'
import { queryOwner } from './group-requests.ts'

/** Each lookup is a round trip. Beyond this many, results that need one stay hidden. */
const lookupsMax = burstWritesMax

export class OutcomeGuard {
  readonly #session: ClientSession
  readonly #verdictByLookup = new Map<string, boolean>()

  constructor(session: ClientSession) {
    this.#session = session
  }

  *maySee(body: Uint8Array | null, proof: Uint8Array | undefined): Task<boolean> {
    const { identities, shared, connection } = this.#session
    if (body !== null && !shared.front.gate.maySeeOutcome(connection.admitted, body)) return false
    const { skipAcl, sessionPasswords } = shared.options
    if (body === null || skipAcl || sessionPasswords?.areSecret === true || isSuper(identities))
      return true
    const paths = disclosureOf(body)
    if (paths === 'configuration')
      return yield* this.#permits('/zookeeper/config', Perms.read | Perms.write)
    if (paths.length === 0) return true
    if (proof === undefined || !bytesEqual(proof, createdPathsProof(paths))) return false
    for (const path of paths) {
      if (withoutSequenceNumber(path) === path) continue
      if (!(yield* this.#permits(parentOf(path), Perms.read | Perms.create))) return false
    }
    return true
  }

  *#permits(path: string, perms: number): Task<boolean> {
    const session = this.#session
    const lookup = `${perms} ${path}`
    if (!this.#verdictByLookup.has(lookup) && this.#verdictByLookup.size < lookupsMax) {
      const args = { path, perms, identities: session.identities }
      const { outcome } = yield* queryOwner(session, 'permits', args)
      this.#verdictByLookup.set(lookup, outcome.ok && outcome.value.isPermitted)
    }
    return this.#verdictByLookup.get(lookup) === true
  }
}
