/** `npm run interop -- cuts-in-process --cuts 10000`: the long form of lost-writes.slow.test.ts. */
import { runLostWritesCommand } from './lost-writes-command.ts'
import { runLostWrites } from './lost-writes-run.ts'

await runLostWritesCommand(runLostWrites, { cutsPerKill: 500 })
