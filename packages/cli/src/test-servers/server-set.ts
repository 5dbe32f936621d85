/** The servers of one test: a standalone server or an ensemble of the test kit, behind the same methods. */
import { parseArgs } from 'node:util'
import type { SessionId } from '@quorate/client'
import {
  startEnsemble,
  startServer,
  type TestEnsemble,
  type TestMember,
  type TestServer,
} from '@quorate/testkit'

/** The options of `quorate ensemble` that stand for a setting. */
const keyByOption = {
  consensus: 'quorate.consensus',
  storage: 'quorate.storage',
  partitions: 'quorate.partitions',
  'partition-groups': 'quorate.partitions.groups',
} as const

export class ServerSet {
  readonly #servers: TestServer | TestEnsemble

  /** @throws Error that names the invalid option or setting */
  static async open(size: string, options: readonly string[]): Promise<ServerSet> {
    const voterCount = countOf('size', size)
    const { observers, settings } = parseOptions(options)
    const isStandalone = voterCount === 1 && observers === 0
    return new ServerSet(
      isStandalone
        ? await startServer({ settings })
        : await startEnsemble(voterCount, { observers, settings }),
    )
  }

  private constructor(servers: TestServer | TestEnsemble) {
    this.#servers = servers
  }

  get connectString(): string {
    return this.#servers.connectString
  }

  /** @returns the ID of the leader, or of the only server */
  async leader(): Promise<number> {
    return 'members' in this.#servers ? (await this.#servers.leader()).id : 1
  }

  /** Resolves when the other members have a leader, or have noticed that they lack a quorum. */
  async kill(id: string): Promise<void> {
    await this.#server(id).kill()
    await this.#settled()
  }

  /** Resolves when the server serves clients, if there is a quorum. */
  async start(id: string): Promise<void> {
    await this.#server(id).start()
    await this.#settled()
  }

  async expire(session: string): Promise<void> {
    if (!/^-?\d{1,20}$/.test(session))
      throw new Error(`Invalid session "${session}". Use its ID as a decimal number.`)
    await this.#servers.expire({ sessionId: BigInt.asUintN(64, BigInt(session)) as SessionId })
  }

  close(): Promise<void> {
    return this.#servers.close()
  }

  #server(id: string): TestServer | TestMember {
    const all = 'members' in this.#servers ? this.#servers.members : [this.#servers]
    const server = all[Number(id) - 1]
    if (server !== undefined) return server
    throw new Error(`There is no server "${id}". Use an ID from 1 to ${all.length}.`)
  }

  async #settled(): Promise<void> {
    if ('members' in this.#servers) await this.#servers.settled()
  }
}

function parseOptions(args: readonly string[]): {
  readonly observers: number
  readonly settings: Readonly<Record<string, string>>
} {
  const text = { type: 'string' } as const
  const { values } = parseArgs({
    args: [...args],
    options: {
      set: { ...text, multiple: true },
      observers: text,
      consensus: text,
      storage: text,
      partitions: text,
      'partition-groups': text,
    },
  })
  const settings = new Map<string, string>()
  for (const [option, key] of Object.entries(keyByOption)) {
    const value = values[option as keyof typeof keyByOption]
    if (value !== undefined) settings.set(key, value)
  }
  for (const setting of values.set ?? []) {
    const [, key, value] = /^([^=]+)=(.*)$/.exec(setting) ?? []
    if (key === undefined) throw new Error(`Invalid --set "${setting}". Use KEY=VALUE.`)
    settings.set(key, value!)
  }
  return {
    observers: countOf('--observers', values.observers ?? '0'),
    settings: Object.fromEntries(settings),
  }
}

function countOf(name: string, text: string): number {
  if (/^\d+$/.test(text)) return Number(text)
  throw new Error(`Invalid ${name} "${text}". Use a whole number.`)
}
