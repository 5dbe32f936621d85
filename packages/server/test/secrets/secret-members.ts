/** Members that exchange their secrets in memory. A test decides when each question arrives, and when its answer does. */
import { createHash } from 'node:crypto'
import type { SessionProtection } from '@quorate/cluster/join/session-secret'
import { SecretExchange } from '../../src/features/secrets/secret-exchange.ts'
import { EnsembleSecret } from '../../src/secrets/ensemble-secret.ts'
import type { StoredSecret } from '../../src/secrets/stored-secret.ts'

export const sessionTimeoutMsMax = 40_000

interface Start {
  /** Default: what the member had stored, or else a proposal. */
  secret?: StoredSecret
  hasData?: boolean
  protection?: SessionProtection
  isUpgrade?: boolean
}

interface Member {
  secret: EnsembleSecret
  exchange: SecretExchange
  password: string | undefined
}

export class SecretMembers {
  nowMs = 1_000
  readonly running = new Map<number, Member | 'apache' | 'earlier'>()
  readonly inFlight: (() => void)[] = []
  /** Every answer, as JSON. */
  readonly answers: string[] = []
  readonly #ids: readonly number[]
  #keyCount = 0

  constructor(size = 3) {
    this.#ids = Array.from({ length: size }, (_, index) => index + 1)
  }

  member(id: number): Member {
    return this.running.get(id) as Member
  }

  start(serverId: number, start: Start = {}): Member {
    const before = this.running.get(serverId)
    const kept = typeof before === 'object' ? before : undefined
    const key = createHash('sha256')
      .update(String(this.#keyCount++))
      .digest('hex')
    const protection = start.hasData ? 'off' : 'require'
    const proposal = { protection, key, generatedAtMs: this.nowMs, isProposal: true } as const
    const secret = new EnsembleSecret({
      secret: start.secret ?? kept?.secret.stored ?? proposal,
      configuredKey: undefined,
      configuredProtection: start.protection,
      isUpgrade: start.isUpgrade === true,
      nowMs: () => this.nowMs,
    })
    const exchange = new SecretExchange({
      serverId,
      secret,
      password: {
        value: kept?.password ?? key.slice(0, 32).toUpperCase(),
        createdAtMs: this.nowMs,
        isProposal: kept?.password === undefined,
      },
      passwordChosen: (password) => (member.password = password),
      sessionTimeoutMsMax,
      membership: () => ({
        memberById: new Map(this.#ids.map((id) => [id, id])),
        quorums: { isQuorum: (isIn) => this.#isQuorum(isIn) },
      }),
      hasLeader: () =>
        this.running.get(serverId) === member && this.#isQuorum((id) => this.running.has(id)),
      isApache: (id) => this.running.get(id) === 'apache',
      ask: (id, question) =>
        new Promise((resolve) =>
          this.inFlight.push(() => {
            const asked = this.running.get(id)
            if (asked === 'apache') throw new Error('Apache ZooKeeper was asked')
            if (typeof asked !== 'object') return resolve(asked ? {} : 'unreachable')
            const text = JSON.stringify(asked.exchange.answer(question))
            this.answers.push(text)
            this.inFlight.push(() => resolve(JSON.parse(text)))
          }),
        ),
      nowMs: () => this.nowMs,
    })
    const member: Member = { secret, exchange, password: kept?.password }
    secret.changed = () => exchange.changed()
    this.running.set(serverId, member)
    return member
  }

  /** Delivers one message. */
  async step(choice = 0): Promise<void> {
    this.#advance()
    this.inFlight.splice(choice % Math.max(this.inFlight.length, 1), 1).at(0)?.()
    await Promise.resolve()
    this.#advance()
  }

  /** Lets time pass in seconds, and delivers all messages after each. */
  async run(durationMs = 0): Promise<void> {
    for (const endMs = this.nowMs + durationMs; ; this.nowMs += 1_000) {
      do await this.step()
      while (this.inFlight.length > 0)
      if (this.nowMs >= endMs) return
    }
  }

  #advance(): void {
    for (const member of this.running.values())
      if (typeof member === 'object') member.exchange.advance()
  }

  #isQuorum(isIn: (id: number) => boolean): boolean {
    return 2 * this.#ids.filter((id) => isIn(id)).length > this.#ids.length
  }
}
