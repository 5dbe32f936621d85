/** Disk faults in a running server. For the effects of a power failure, see process-faults.ts. */
import { calmDisk } from '../disk/simulated-disk.ts'
import { type DamageKind, damageKinds, logsEndingEpochs } from '../disk/file-damage.ts'
import type { Ensemble } from '../server/ensemble.ts'
import type { EnsembleServer } from '../server/ensemble-server.ts'
import { usPerMs } from '../world.ts'
import type { Fault } from './fault.ts'
import { fullVolume } from './full-volume.ts'

/** Often hits the leader's disk, which should make the leader hand over. */
const slowSync: Fault = {
  name: 'disk.slow-sync',
  weight: 3,
  durationMostMs: 1_500,
  begin({ servers, ensemble }, random) {
    const leader = random.chance(0.5) ? ensemble?.leader : undefined
    const { conditions } = (leader ?? random.pick(servers)).disk
    conditions.isSlow = true
    conditions.syncMostUs = random.between(30, 400) * usPerMs
    return () => {
      conditions.isSlow = false
      conditions.syncMostUs = calmDisk.syncMostUs
    }
  },
}

function ioErrors(name: string, chance: 'syncErrorChance' | 'writeErrorChance'): Fault {
  return {
    name,
    weight: 2,
    durationMostMs: 300,
    begin({ servers }, random) {
      const { conditions } = random.pick(servers).disk
      conditions[chance] = 0.3
      return () => {
        conditions[chance] = 0
      }
    },
  }
}

type LossKind = 'disk.lost' | DamageKind
export const lossKinds: readonly LossKind[] = ['disk.lost', ...damageKinds]

/** Returns false if the ensemble cannot spare the server's data now. */
export function loseData(ensemble: Ensemble, server: EnsembleServer, kind: LossKind): boolean {
  if (!ensemble.mayLoseDisk(server)) return false
  if (kind !== 'disk.lost') server.damage(kind)
  else if (ensemble.isKnownToHaveData(server)) server.loseDisk()
  return true
}

/** Loses or corrupts the data of one server, and sometimes takes another down with it, so that its vote is wanted. */
function dataLoss(name: LossKind): Fault {
  return {
    name,
    weight: 6,
    durationMostMs: 0,
    isHarsh: true,
    begin({ ensemble }, random) {
      if (ensemble === undefined) return undefined
      const server = random.pick(ensemble.servers)
      const other = random.chance(0.3) ? ensemble.leader : undefined
      if (loseData(ensemble, server, name) && other !== server) other?.end(true)
      return undefined
    },
    // Such a log is needed only until the next snapshot, so a fault at a random time would rarely hit one.
    accompany({ ensemble }, random) {
      if (name !== 'disk.lost-tail' || !random.chance(0.5)) return
      ensemble?.servers
        .find((server) => logsEndingEpochs(server.disk).length > 0 && ensemble.mayLoseDisk(server))
        ?.damage(name)
    },
  }
}

export const diskFaults: readonly Fault[] = [
  slowSync,
  ioErrors('disk.sync-error', 'syncErrorChance'),
  ioErrors('disk.write-error', 'writeErrorChance'),
  fullVolume,
  ...lossKinds.map((kind) => dataLoss(kind)),
]
