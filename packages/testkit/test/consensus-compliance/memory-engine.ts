/** Runs an engine for the compliance suite, in the in-memory ensemble of the consensus package's tests. */
import type { EngineName } from '@quorate/consensus/engine/engine'
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { ZabOptions } from '@quorate/consensus/zab/zab-ports'
import type {
  EngineEnsemble,
  EngineHost,
  EngineUnderTest,
  EnsemblePlan,
} from './suite/engine-ensemble.ts'
import { membershipOf } from '../../../consensus/test/world/memberships.ts'
import { MemoryEnsemble } from '../../../consensus/test/world/memory-ensemble.ts'
import type { MemoryLedger } from '../../../consensus/test/world/memory-ledger.ts'
import type { MemoryServer } from '../../../consensus/test/world/memory-server.ts'

/** Which engine runs, and the faults that are injected into it. */
export interface EngineVariant {
  readonly name: string
  /** Default: a bare `ZabEngine`. */
  readonly consensus?: EngineName
  readonly host?: (host: EngineHost, server: MemoryServer) => EngineHost
  readonly Ledger?: typeof MemoryLedger
  readonly membership?: (membership: Membership) => Membership
  readonly options?: Partial<ZabOptions>
}

const options = {
  // A leader counts its followers every half tick. An election fits in between, so a leader can have a successor without knowing it.
  tickTimeMs: 1_200,
  // A small window, so that every kind of synchronisation occurs.
  commitLogCount: 20,
  // The longest pause of a server that has been looking for a leader for a long time.
  maxNotificationIntervalMs: 5_000,
}

export function memoryEngine(variant: EngineVariant): EngineUnderTest {
  const isStandalone = variant.consensus === 'standalone'
  return {
    name: variant.name,
    serverCountMax: isStandalone ? 1 : Number.POSITIVE_INFINITY,
    patienceMs: isStandalone ? 2_000 : 30_000,
    createEnsemble: (plan) => createEnsemble(plan, variant),
  }
}

function createEnsemble(plan: EnsemblePlan, variant: EngineVariant): EngineEnsemble {
  const { voters, observers, random, hostOf } = plan
  const { consensus, Ledger } = variant
  const delayMs = (): number => (random() < 0.05 ? random() * 100 : random() * 5)
  const world = new MemoryEnsemble({ consensus, Ledger, delayMs, random })
  const plain = membershipOf({ voters, observers })
  const membership = variant.membership?.(plain) ?? plain
  for (const id of [...voters, ...observers]) {
    const server = world.add(id, membership, { ...options, ...variant.options })
    server.replica = variant.host?.(hostOf(id), server) ?? hostOf(id)
    server.ledger.recentCountMax = options.commitLogCount
  }
  return {
    get nowMs() {
      return world.nowMs
    },
    start(id) {
      world.server(id).start()
      if (consensus === 'standalone') endTurnsRegularly(world.server(id))
    },
    crash: (id) => world.server(id).crash(),
    cut: (a, b) => world.cut(a, b),
    heal: (a, b) => world.heal(a, b),
    holdDisk: (id) => (world.server(id).isDiskHeld = true),
    releaseDisk: (id) => world.server(id).releaseDisk(),
    step: () => world.step(),
    ledger: (id) => world.server(id).ledger.applied,
    isDurable(id, zxid) {
      const { durableZxid, snapshotZxid, log } = world.server(id).ledger
      return zxid <= durableZxid && (zxid <= snapshotZxid || log.some((it) => it.zxid === zxid))
    },
  }
}

/** The standalone engine never asks for `turnEnded`. Proposals submitted within one millisecond share an fsync. */
function endTurnsRegularly(server: MemoryServer): void {
  server.after(1, () => {
    server.member?.turnEnded()
    endTurnsRegularly(server)
  })
}
