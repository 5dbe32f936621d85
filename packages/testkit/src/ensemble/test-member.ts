/** One member of an ensemble under test. */
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import type { LogSink } from '@quorate/server/logging/server-log'
import type { TestClients } from '../client/test-clients.ts'
import { MemoryMachine } from '../disk/memory-machine.ts'
import type { PeerNetwork } from '../network/peer-network.ts'
import { AdminPort } from '../server/admin-port.ts'
import { HostedServer } from '../server/hosted-server.ts'
import {
  configFile,
  installMember,
  memberConfig,
  membershipIn,
  type Settings,
} from '../server/server-settings.ts'

/** @internal */
export interface TestMemberParts {
  readonly id: number
  readonly isObserver: boolean
  readonly port: number
  readonly network: PeerNetwork
  readonly clients: TestClients
  readonly serverLines: Settings
  readonly settings: Settings
  readonly log: LogSink
}

/** One server of a `TestEnsemble`. */
export class TestMember extends HostedServer {
  /** The server id, starting at 1. */
  readonly id: number
  readonly isObserver: boolean
  readonly #server: () => RunningServer | undefined
  readonly #machine: MemoryMachine
  #seen: { readonly config: Uint8Array | undefined; readonly membership: Membership } | undefined

  /** Creates a stopped member. @internal */
  constructor(parts: TestMemberParts) {
    const { id, network, clients, port, log } = parts
    const machine = new MemoryMachine({ connect: (to, how) => network.connect(id, to, how) })
    installMember(machine.configurationDisk, { serverId: id, ...parts })
    let server: RunningServer | undefined
    const admin = new AdminPort()
    super({
      admin,
      clients,
      machine,
      start: async () => {
        const config = memberConfig(machine.configurationDisk)
        return (server = await admin.startServer({ ...config, log, machine }))
      },
      port,
    })
    this.id = id
    this.isObserver = parts.isObserver
    this.#server = () => server
    this.#machine = machine
  }

  /** Kills the server and erases its data, as if its disk were replaced. `start()` makes it rejoin. */
  async wipe(): Promise<void> {
    await this.kill()
    this.#machine.wipe()
  }

  /** The active configuration of the ensemble, as known to this member. */
  get membership(): Membership {
    // This is polled, so the result is cached. A change of membership replaces zoo.cfg.
    const disk = this.#machine.configurationDisk
    const config = disk.read(configFile)
    if (this.#seen === undefined || this.#seen.config !== config)
      this.#seen = { config, membership: membershipIn(disk) }
    return this.#seen.membership
  }

  /**
   * The id of this member's leader, which may be its own id. Undefined while it is not part of a
   * quorum.
   */
  get leaderId(): number | undefined {
    if (this.mode === undefined || this.mode === 'read-only') return undefined
    return this.#server()?.parts?.core.inspection.ensemble?.leaderId
  }
}
