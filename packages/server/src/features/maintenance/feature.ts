/** Maintenance: leadership transfers, drains, and the drain that precedes a stop. */
import type { FeatureWith } from '../../core/feature.ts'
import type { ServerCore } from '../../core/server-core.ts'
import type { TransferOutcome } from '../../four-letter-words/keeper-control.ts'
import type { BackupView } from '../backup/feature.ts'
import { MaintenanceError } from './maintenance-error.ts'
import { Maintenance } from './maintenance.ts'

export type MaintenanceView = Maintenance

export function maintenanceFeature(
  core: ServerCore,
  backups: BackupView,
): FeatureWith<MaintenanceView> {
  const maintenance = new Maintenance({
    tickTimeMs: core.config.tickTimeMs,
    ensemble: core.ensemble,
    driver: core.driver,
    partitions: core.partitions,
    health: core.health,
    shedding: core.shedding,
    log: core.unlimitedLog,
    backups,
  })
  return {
    view: maintenance,
    stop: () => maintenance.close(),
    questions: maintenance.questions,
    services: {
      declinesLeadership: (serverId, voters) => maintenance.declinesLeadership(serverId, voters),
      transferLeadership: (to) => transfer(maintenance, to),
    },
  }
}

async function transfer(
  maintenance: Maintenance,
  to: number | undefined,
): Promise<TransferOutcome> {
  try {
    return { type: 'done', leaderId: (await maintenance.transferLeadership({ to })).to }
  } catch (error) {
    if (!(error instanceof MaintenanceError)) throw error
    return { type: error.code === 'TRANSFER_FAILED' ? 'failed' : 'refused', message: error.message }
  }
}
