/**
 * Fires a scheduled job every second in five replicas, under faults.
 *
 *     npm run interop -- firings --server apache --seconds 600
 */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../long-run.ts'
import { runFirings } from './firing-run.ts'

const { values } = parseArgs({
  options: {
    server: { type: 'string', default: 'quorate' },
    seconds: { type: 'string', default: '600' },
  },
})
const { server } = values
if (server !== 'quorate' && server !== 'apache')
  throw new Error(`invalid --server ${server}; expected quorate or apache`)

for (const [name, count] of await runFirings(server, wholeNumber('seconds', values.seconds, 1)))
  console.log(`${name}: ${count}`)
