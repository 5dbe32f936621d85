/** A frozen shadow cannot leave, and an Apache leader does not always drop it (ADR 62). A second process therefore watches it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { entryUrl } from '@quorate/protocol/platform/entry-point'

/**
 * @param resumed called when this process runs again after it was frozen for `silenceMsMax`
 * @returns a function that ends the watchdog
 */
export async function startWatchdog(
  silenceMsMax: number,
  resumed: () => void,
): Promise<() => void> {
  const file = new URL(entryUrl(import.meta, './watchdog-process.ts'))
  const args = ['--disable-sigusr1', fileURLToPath(file), `${process.pid}`, `${silenceMsMax}`]
  // Signals to this process group miss a detached child. Standard error would become blocking if the child had it as descriptor 2.
  const child = spawn(process.execPath, args, {
    detached: true,
    stdio: ['pipe', 'pipe', 'ignore', 2],
  })
  await once(child, 'spawn')
  child.stdout!.once('data', resumed)
  const input = child.stdin!.on('error', () => {})
  const heartbeat = setInterval(() => input.write('.'), silenceMsMax / 10)
  return () => {
    clearInterval(heartbeat)
    child.kill('SIGKILL')
  }
}
