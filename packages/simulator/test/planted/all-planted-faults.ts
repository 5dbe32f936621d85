import { accessFaults } from './faults/access.ts'
import { admissionFaults } from './faults/admission.ts'
import { autopilotFaults } from './faults/autopilot.ts'
import { backupFaults } from './faults/backups.ts'
import { broadcastFaults } from './faults/broadcast.ts'
import { clientFaults } from './faults/client.ts'
import { durabilityFaults } from './faults/durability.ts'
import { electionFaults } from './faults/elections.ts'
import { engineFaults } from './faults/engines.ts'
import { epochFaults } from './faults/epochs.ts'
import { holdFaults } from './faults/hold.ts'
import { leaseFaults } from './faults/leases.ts'
import { memberFaults } from './faults/members.ts'
import { outcomeFaults } from './faults/outcomes.ts'
import { partitionFaults } from './faults/partitions.ts'
import { readFaults } from './faults/reads.ts'
import { recipeFaults } from './faults/recipes.ts'
import { recoveryFaults } from './faults/recovery.ts'
import { removalFaults } from './faults/removals.ts'
import { sessionFaults } from './faults/sessions.ts'
import { storageFaults } from './faults/storage.ts'
import { streamFaults } from './faults/streams.ts'
import { synchronisationFaults } from './faults/synchronisation.ts'
import { treeFaults } from './faults/tree.ts'
import { watchFaults } from './faults/watches.ts'
import type { PlantedFault } from './planted-fault.ts'

export const allPlantedFaults: readonly PlantedFault[] = [
  ...durabilityFaults,
  ...epochFaults,
  ...synchronisationFaults,
  ...broadcastFaults,
  ...engineFaults,
  ...electionFaults,
  ...recoveryFaults,
  ...sessionFaults,
  ...leaseFaults,
  ...holdFaults,
  ...admissionFaults,
  ...accessFaults,
  ...readFaults,
  ...watchFaults,
  ...treeFaults,
  ...clientFaults,
  ...outcomeFaults,
  ...recipeFaults,
  ...memberFaults,
  ...autopilotFaults,
  ...storageFaults,
  ...removalFaults,
  ...streamFaults,
  ...partitionFaults,
  ...backupFaults,
]
