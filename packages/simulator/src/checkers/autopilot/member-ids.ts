import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { type Electorate, electorateOf, reconfigurationIn } from '../../history/electorate.ts'
import type { IdGranted, Observation } from '../../history/observation.ts'
import { CommittedCursor, formatZxid, type TxnChronicle } from '../../history/txn-chronicle.ts'
import { type Checker, committingTypes } from '../checker.ts'

/** An uninterrupted period during which an ID is in the membership. */
interface Tenure {
  readonly id: number
  readonly server: string
  /** The version of the membership that added the ID. */
  readonly from: Zxid
  uuid: string | undefined
}

/**
 * No ID belongs to two live identities.
 *
 * 1. An ID passes to another machine or identity only after a committed membership without it.
 * 2. An ID is not added again while a session that it issued is open.
 * 3. A server receives only an ID that a committed membership gives to its machine.
 * 4. A removed server does not start to serve under an ID that has passed to another.
 */
export class MemberIds implements Checker {
  readonly name = 'member-ids'
  readonly reads: Checker['reads'] = [...committingTypes, 'membershipChanged', 'idGranted']
  readonly #cursor: CommittedCursor
  /** Oldest first. */
  readonly #tenures: Tenure[] = []
  readonly #tenureByServer = new Map<string, Tenure>()
  readonly #sessions = new Set<SessionId>()
  #active: Electorate | undefined

  constructor(chronicle: TxnChronicle) {
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(observation: Observation): string | undefined {
    const problem = this.#advance()
    if (problem !== undefined) return problem
    switch (observation.type) {
      case 'membershipChanged':
        return this.#active === undefined ? this.#begin(electorateOf(observation.text)) : undefined
      case 'idGranted':
        return this.#granted(observation)
      case 'termStarted':
        return this.#serves(observation.server)
      default:
        return undefined
    }
  }

  #begin(first: Electorate): string | undefined {
    const problem = this.#activate(first)
    for (const tenure of this.#tenures) {
      tenure.uuid = `the first identity of ${tenure.server}`
      this.#tenureByServer.set(tenure.server, tenure)
    }
    return problem
  }

  #advance(): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { header, body } = next.txn
      if (body.type === OpCode.createSession) this.#sessions.add(header.clientId)
      if (body.type === OpCode.closeSession) this.#sessions.delete(header.clientId)
      const electorate = reconfigurationIn(next.txn)
      const problem = electorate && this.#activate(electorate)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  #activate(next: Electorate): string | undefined {
    const before = this.#active
    this.#active = next
    for (const [id, server] of next.nameById) {
      const holder = before?.nameById.get(id)
      if (holder === server) continue
      const change = `membership ${formatZxid(next.version)} gives ID ${id} to ${server}`
      if (holder !== undefined) return `${change} while it belongs to ${holder}`
      const open = [...this.#sessions].find((session) => session >> 56n === BigInt(id))
      const last = this.#tenures.findLast((tenure) => tenure.id === id)
      if (open !== undefined && last?.server !== server)
        return `${change} while session ${open} of its last holder is open`
      this.#tenures.push({ id, server, from: next.version, uuid: undefined })
    }
    return undefined
  }

  #granted({ server, uuid, serverId, text }: IdGranted): string | undefined {
    const { version } = electorateOf(text)
    const tenure = this.#tenures.findLast(({ id, from }) => id === serverId && from <= version)
    if (tenure?.server !== server)
      return `${server} receives ID ${serverId}, which membership ${formatZxid(version)} gives to ${tenure?.server ?? 'no server'}`
    if ((tenure.uuid ??= uuid) !== uuid)
      return `${server} receives ID ${serverId} for ${uuid} while it belongs to ${tenure.uuid}`
    this.#tenureByServer.set(server, tenure)
    return undefined
  }

  #serves(server: string): string | undefined {
    const own = this.#tenureByServer.get(server)
    const holder = own && this.#active?.nameById.get(own.id)
    return holder === undefined || holder === server
      ? undefined
      : `${server} starts to serve with ID ${own?.id}, which now belongs to ${holder}`
  }
}
