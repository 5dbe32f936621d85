/**
 * The entry point of a shadow's watchdog. When the heartbeats on standard input stop, it resumes the shadow, which then leaves and reports.
 * It kills a shadow that stays silent for as long again, because that closes the connection to the leader.
 */
import { writeSync } from 'node:fs'

const [pid, silenceMsMax] = process.argv.slice(2).map(Number) as [number, number]
/** Counting ticks leaves out the time in which the watchdog was frozen too. */
const silentTicksMax = 10
let silentTicks = 0

process.stdin.on('data', () => (silentTicks = 0)).on('close', () => process.exit())
setInterval(() => {
  if (++silentTicks === silentTicksMax) {
    writeSync(1, '!')
    if (process.platform !== 'win32') process.kill(pid, 'SIGCONT')
  } else if (silentTicks === 2 * silentTicksMax) {
    process.kill(pid, 'SIGKILL')
    const message = `The shadow was killed so that no backlog grows on the leader: it was blocked for ${(2 * silenceMsMax) / 1_000} s. Do not pause its output, or raise --max-lag.`
    writeSync(3, `quorate shadow: ${message} (SHADOW_LAGGING)\n`)
  }
}, silenceMsMax / silentTicksMax)
