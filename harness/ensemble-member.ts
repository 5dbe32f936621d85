/** One server of a static ensemble. A stopped member can continue as the other kind of server, on the same configuration and data. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { apache } from './apache-server.ts'
import { type Mode, serverMetrics, type ServerState } from './four-letter-words.ts'
import { quorate } from './quorate-server.ts'
import { type ServerKind, type ServerOptions, ServerProcess } from './server-process.ts'

export type KindName = 'apache' | 'quorate'

const kindByName: Readonly<Record<KindName, ServerKind>> = { apache, quorate }

export interface MemberSettings {
  readonly id: number
  readonly kind: KindName | ServerKind
  readonly role: 'participant' | 'observer'
  readonly clientPort: number
  readonly quorumPort: number
  readonly electionPort: number
}

export class EnsembleMember extends ServerProcess {
  readonly settings: MemberSettings
  readonly id: number
  #inherited: ReadonlySet<string> = new Set()
  /** The metrics at the time when the current process began to serve. */
  #initialMetrics: ReadonlyMap<string, string> | undefined

  constructor(settings: MemberSettings, options: ServerOptions) {
    const { id, kind, clientPort } = settings
    super(typeof kind === 'string' ? kindByName[kind] : kind, { id, port: clientPort }, options)
    this.settings = settings
    this.id = id
  }

  override get name(): string {
    return `server ${this.id} (${this.kind})`
  }

  /** Sets the kind of server that the next start runs. */
  become(kind: KindName | ServerKind): void {
    if (this.isRunning) throw new Error(`${this.name} is running`)
    this.serverKind = typeof kind === 'string' ? kindByName[kind] : kind
    this.#inherited = new Set(readdirSync(join(this.dataDirectory, 'version-2')))
  }

  /** Whether this data file already existed at the last call of `become`. */
  isInherited(name: string): boolean {
    return this.#inherited.has(name)
  }

  override start(): Promise<void> {
    this.#initialMetrics = undefined
    return super.start()
  }

  override async awaitServing(mode?: Mode): Promise<ServerState> {
    const state = await super.awaitServing(mode)
    this.#initialMetrics ??= await serverMetrics(this.port)
    return state
  }

  /** How much a value of `mntr` has grown since the current process began to serve. */
  async growthOf(metric: string): Promise<number> {
    const metrics = await serverMetrics(this.port)
    return Number(metrics.get(metric)) - Number(this.#initialMetrics?.get(metric) ?? 0)
  }
}
