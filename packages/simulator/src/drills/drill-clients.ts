/** The clients of a recovery drill. Each knows only one server, and runs only while the drill needs it. */
import type { Operation } from '../client/operation.ts'
import { Host } from '../host.ts'
import { SimulatedClient } from '../client/simulated-client.ts'
import { ScriptedClient } from '../partitions/bed/scripted-client.ts'
import type { ClientSettings } from '../client/client-process.ts'
import type { Machine } from '../server/machine.ts'
import { usPerMs } from '../world.ts'
import type { DrillBed } from './drill-bed.ts'

/** Longer than any bound of `service-recovery`. */
const patienceMs = 35_000

export class DrillClients {
  readonly #bed: DrillBed
  #clientCount = 0
  #writeCount = 0

  constructor(bed: DrillBed) {
    this.#bed = bed
  }

  connect(server: Machine, sessionTimeoutMs?: number): ScriptedClient {
    const settings = settingsFor(server, sessionTimeoutMs)
    const client = new ScriptedClient(this.#nextName(), this.#bed, settings)
    client.process.start()
    return client
  }

  /**
   * Starts a client that writes a few values per second by default, and expects nothing.
   * @returns a function that kills the client
   */
  keepWriting(server: Machine, valueBytes = 0, pace: Partial<ClientSettings> = {}): () => void {
    const { world, network, scheduler, paths } = this.#bed
    const host = new Host(this.#nextName(), scheduler)
    const next = (): Operation =>
      this.nextWrite(paths[this.#writeCount % paths.length]!, valueBytes)
    const workload = { next, answered() {} }
    const settings = { ...settingsFor(server), ...pace }
    const client = new SimulatedClient(host, { world, network, settings, workload })
    network.addHost(host)
    client.start()
    return () => client.kill(false)
  }

  /** Opens sessions on each of the servers and writes to every group, while `service-recovery` measures the time. */
  async expectService(servers: readonly Machine[], cause: string): Promise<void> {
    const bed = this.#bed
    const probes = servers.flatMap((server) =>
      bed.paths.map((path) => ({ server: server.host.name, path, client: this.connect(server) })),
    )
    bed.scheduler.note('drill', 'expects service after %', cause)
    bed.world.observe({
      type: 'serviceDue',
      cause,
      writes: probes.map((it) => ({ ...it, client: it.client.process.host.name })),
      syncMs: Math.max(...servers.map(({ disk }) => disk.conditions.syncMostUs)) / usPerMs,
      roundTripMs: (2 * bed.network.conditions.latencyMostUs) / usPerMs,
    })
    const end = (): void => bed.world.observe({ type: 'ended' })
    const timeout = bed.scheduler.after(patienceMs * usPerMs, 'drill', 'gives up', end)
    await Promise.all(probes.map(({ client, path }) => client.insist(this.nextWrite(path, 0))))
    timeout.cancel()
    bed.scheduler.note('drill', 'has service')
    for (const { client } of probes) client.process.kill(false)
  }

  nextWrite(path: string, valueBytes: number): Operation {
    const data = String(++this.#writeCount).padEnd(valueBytes, '.')
    return { type: 'setData', path, data, version: -1 }
  }

  #nextName(): string {
    return `client${++this.#clientCount}`
  }
}

function settingsFor({ host }: Machine, sessionTimeoutMs = 30_000): ClientSettings {
  return {
    servers: [host.name],
    sessionTimeoutMs,
    acceptsReadOnly: false,
    depthMax: 2,
    burstChance: 0,
    thinkMostMs: 400,
  }
}
