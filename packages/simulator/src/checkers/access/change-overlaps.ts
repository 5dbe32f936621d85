import { ErrorCode } from '@quorate/protocol/client/error-code'
import { accessPath } from '@quorate/replica/access/access-rules'
import type { Operation } from '../../client/operation.ts'
import type { Observation } from '../../history/observation.ts'
import { tenantUnits } from '../../workload/tenants.ts'
import type { Checker } from '../checker.ts'

/** Counts the successful changes of the access rules, and those in flight when a leader took over or a tenant's unit was moving. */
export function changeOverlaps(count: (what: string) => void): Checker {
  const labelsByChange = new Map<Operation | undefined, Set<string>>()
  const label = (what: string): void => labelsByChange.forEach((labels) => labels.add(what))
  const observe = (it: Observation): undefined => {
    if (it.type === 'invoked' && it.operation.type === 'setData') {
      if (it.operation.path === accessPath) labelsByChange.set(it.operation, new Set(['changes']))
    } else if (it.type === 'replied') {
      if (it.err === ErrorCode.Ok)
        for (const what of labelsByChange.get(it.operation) ?? []) count(what)
      labelsByChange.delete(it.operation)
    } else if (it.type === 'termStarted' && it.role === 'leading') label('changes during elections')
    else if (it.type === 'committing')
      for (const [unit, record] of it.commit.control?.units ?? [])
        if (tenantUnits.includes(unit) && record?.move !== undefined) label('changes during moves')
  }
  return { name: 'change-overlaps', observe }
}
