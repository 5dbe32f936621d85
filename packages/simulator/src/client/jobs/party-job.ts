/**
 * Joins a party, stays for a while and leaves, and reads its members. A party lists members only by identifier, so no identifier is used
 * twice.
 */
import { type Party, party } from '@quorate/recipes'
import {
  type JobParts,
  type MemberJob,
  memberRoot,
  type Rest,
  sessionOf,
  waitMsMax,
} from './member-job.ts'

const partyPath: string = `${memberRoot}/party`

const stayMsMax = 1_000

export class PartyJob implements MemberJob {
  readonly #parts: JobParts
  readonly #party: Party
  #joinCount = 0

  constructor(parts: JobParts) {
    this.#parts = parts
    this.#party = party(parts.zk, partyPath)
    parts.loop(() => this.#takePart())
    parts.loop(() => this.#ask())
    parts.follow(async () => {
      for await (const members of this.#party) this.#told(members, false)
    })
  }

  rest(): Rest {
    return { parent: partyPath, values: byIdentifier(this.#party.members) }
  }

  /** A process that is stopping stays in the party. */
  async #takePart(): Promise<void> {
    const { client, isStopping, nowMs, observe, pause, random } = this.#parts
    const identifier = `${client}-${nowMs()}-${++this.#joinCount}`
    const member = await this.#party.join(identifier, { deadlineMs: waitMsMax })
    const { path } = member
    observe({ type: 'nodeWanted', client, path, value: identifier, isEphemeral: true })
    await pause(random.below(stayMsMax))
    if (isStopping()) return
    const session = sessionOf(this.#parts)
    observe({ type: 'nodeLeaving', client, path })
    await member.close()
    const isSame = session === sessionOf(this.#parts)
    observe({ type: 'nodeLeft', client, path, session: isSame ? session : undefined })
  }

  async #ask(): Promise<void> {
    const { client, observe } = this.#parts
    observe({ type: 'lookBegun', client, parent: partyPath })
    this.#told(await this.#party.sync({ deadlineMs: waitMsMax }), true)
  }

  #told(members: readonly string[], isAnswer: boolean): void {
    const { client, observe } = this.#parts
    const values = byIdentifier(members)
    observe({ type: 'looked', client, parent: partyPath, values, isAnswer })
  }
}

function byIdentifier(members: readonly string[]): ReadonlyMap<string, string> {
  return new Map(members.map((identifier) => [identifier, identifier]))
}
