/** Loaded with `--import`: the process kills itself with SIGKILL right after its seventh rename. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

const { renameSync } = fs
let renamesLeft = 7
fs.renameSync = (from, to) => {
  renameSync(from, to)
  if (--renamesLeft === 0) process.kill(process.pid, 'SIGKILL')
}
syncBuiltinESMExports()
