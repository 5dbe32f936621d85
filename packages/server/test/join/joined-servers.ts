/** Real servers in this process, on loopback ports and in a temporary directory. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { leaveCluster, type LeaveOptions, type LeaveResult } from '@quorate/cluster/join/leave'
import { openLeaveTarget } from '../../src/join/open-leave.ts'
import type { RunningServer } from '../../src/lifecycle/running-server.ts'
import { startServer } from '../../src/lifecycle/start-server.ts'
import type { Machine } from '../../src/machine.ts'
import { resolveConfig, type ServerConfig } from '@quorate/config/server-config'
import { readConfigFile } from '@quorate/config/sources/config-text'
import { freePorts } from '../../../../harness/ports.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { temporaryDirectory } from '../server-fixture.ts'
import { until } from '../../../../harness/wait.ts'

export type Keys = Readonly<Record<string, string | number | boolean | undefined>>

/** Each server has a slot, which is a set of ports and a directory. */
export class JoinedServers {
  readonly directory: string = temporaryDirectory()
  readonly logs: LineLog[] = []
  readonly #ports: readonly number[]
  readonly #common: Keys
  readonly #starts: Promise<RunningServer>[] = []
  readonly #abort = new AbortController()

  static async create(t: TestContext, common: Keys = {}): Promise<JoinedServers> {
    const servers = new JoinedServers(await freePorts(15), common)
    t.after(() => servers.#close())
    return servers
  }

  private constructor(ports: readonly number[], common: Keys) {
    this.#ports = ports
    this.#common = {
      'quorate.joinSecretFile': this.file('secret', 'the secret of the test cluster\n'),
      tickTime: 500,
      initLimit: 60,
      syncLimit: 60,
      'quorate.silentLeaderLimit': 60,
      preAllocSize: 64,
      ...common,
    }
  }

  file(name: string, text: string): string {
    const path = join(this.directory, name)
    writeFileSync(path, text)
    return path
  }

  dataDir(slot: number): string {
    return join(this.directory, `data-${slot}`)
  }

  port(slot: number): number {
    return this.#ports[3 * slot]
  }

  address(slot: number): string {
    return `127.0.0.1:${this.port(slot)}`
  }

  peerAddress(slot: number): string {
    return `127.0.0.1:${this.#ports[3 * slot + 1]}:${this.#ports[3 * slot + 2]}`
  }

  /** A key whose value is undefined is left out. */
  config(slot: number, keys: Keys): ServerConfig {
    const all: Keys = {
      dataDir: this.dataDir(slot),
      clientPort: this.port(slot),
      clientPortAddress: '127.0.0.1',
      'quorate.advertise': this.peerAddress(slot),
      ...this.#common,
      ...keys,
    }
    const lines = Object.entries(all).flatMap(([name, value]) =>
      value === undefined ? [] : [`${name}=${value}\n`],
    )
    mkdirSync(this.dataDir(slot), { recursive: true })
    const file = readConfigFile(this.file(`zoo-${slot}.cfg`, lines.join('')))
    const { config } = resolveConfig({ file })
    // By default a member is unhealthy after two silent ticks, so a short stall of this process would make a leave unsafe.
    // A stopped member is still noticed at once, by its closed connection.
    const { autopilot } = config
    if (autopilot === undefined) return config
    return {
      ...config,
      autopilot: { ...autopilot, policy: { ...autopilot.policy, contactMs: 30_000 } },
    }
  }

  /** Resolves when the server serves. */
  async start(slot: number, keys: Keys, machine?: Machine): Promise<RunningServer> {
    const log = new LineLog()
    this.logs[slot] = log
    const start = startServer({
      config: this.config(slot, keys),
      log,
      signal: this.#abort.signal,
      ...(machine && { machine }),
    })
    this.#starts.push(start)
    const server = await start
    await until(() => server.mode !== undefined || this.#abort.signal.aborted)
    return server
  }

  /** What `quorate leave` does with the configuration that the server was last started with. */
  async leave(slot: number, options: Partial<LeaveOptions> = {}): Promise<LeaveResult> {
    const file = readConfigFile(join(this.directory, `zoo-${slot}.cfg`))
    const { config } = resolveConfig({ file })
    const { endpoint, ...target } = await openLeaveTarget(config, config.ensemble!)
    const defaults = { ...endpoint.addressChoice, dryRun: false, timeoutMs: 60_000 }
    try {
      return await leaveCluster(endpoint.caller, { ...target, ...defaults, ...options })
    } finally {
      endpoint.caller.close()
    }
  }

  async #close(): Promise<void> {
    this.#abort.abort()
    const results = await Promise.allSettled(this.#starts)
    await Promise.all(
      results.flatMap((result) => (result.status === 'fulfilled' ? [result.value.stop()] : [])),
    )
  }
}

/** The members as the server sees them: `1v 2o` is voter 1 and observer 2. */
export function membersOf(server: RunningServer): string {
  const members = [...server.parts!.core.inspection.ensemble!.memberById.values()]
  return members.map(({ id, isVoter }) => `${id}${isVoter ? 'v' : 'o'}`).join(' ')
}
