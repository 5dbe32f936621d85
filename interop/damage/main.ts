/** Counts the outcomes of the cells that apply to both servers: `npm run interop -- damage [--apache]`. */
import { parseArgs } from 'node:util'
import { printCounts } from '../long-run.ts'
import { onAlternateRoles, situations } from './cells.ts'
import { DamagedEnsemble } from './damaged-ensemble.ts'
import { sharedFaults } from './faults.ts'

const { values } = parseArgs({ options: { apache: { type: 'boolean', default: false } } })
const countByResult = new Map<string, number>()
await using servers = new DamagedEnsemble({ kind: values.apache ? 'apache' : 'quorate' })
await servers.prepare()
for (const situation of situations)
  for (const [role, fault] of onAlternateRoles(sharedFaults)) {
    const result = `${situation}: ${await servers[situation](role, fault)}`
    console.log(`${role}, ${fault.join(', ')}, ${result}`)
    countByResult.set(result, (countByResult.get(result) ?? 0) + 1)
  }
printCounts(countByResult)
