/**
 * Reloads a server on this machine without credentials. The command listens on an abstract socket that is named after the server's process,
 * and signals that process. The server connects, reloads and sends the outcome. The permission to send the signal is the authorization.
 *
 * The signal is SIGURG, because its default action is to do nothing: a wrong process or an earlier release survives it. SIGHUP would stop a
 * server on a terminal, and a closed terminal would make one under nohup apply a half-edited file.
 */
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { json } from 'node:stream/consumers'
import { type ConfigReloader, failedReload, type ReloadOutcome } from '@quorate/server/internal'

const connectMsMax = 10_000

function socketOf(pid: number): string {
  return `\0quorate-reload-${pid}`
}

export function serveLocalReloads(reloader: ConfigReloader): void {
  if (process.platform !== 'linux') return
  process.on('SIGURG', () => {
    const socket = connect(socketOf(process.pid), () => {
      void reloader.reload().then((outcome) => socket.end(JSON.stringify(outcome)))
    })
    // Without a listener, the signal was not a request.
    socket.unref().on('error', () => {})
  })
}

const problemByCode: Readonly<Record<string, string>> = {
  ESRCH: 'No such process is running. Check --pid.',
  EPERM: "The process belongs to another user. Run the command as the server's user or as root.",
  EADDRINUSE: 'Another command is reloading it. Try again.',
}

/** Never rejects. */
export async function reloadProcess(pid: number, timeoutMs: number): Promise<ReloadOutcome> {
  const listener = createServer()
  listener.maxConnections = 1
  try {
    await once(listener.listen(socketOf(pid)), 'listening')
    process.kill(pid, 'SIGURG')
    const signal = AbortSignal.timeout(Math.min(timeoutMs, connectMsMax))
    const [socket] = (await once(listener, 'connection', { signal })) as [Socket]
    return (await json(socket.setTimeout(timeoutMs, () => socket.destroy()))) as ReloadOutcome
  } catch (error) {
    const problem =
      problemByCode[(error as NodeJS.ErrnoException).code ?? ''] ??
      'It did not answer. Check that it is a Quorate server of 0.6.0 or later, and run the command in its container, if it has one.'
    return failedReload('RELOAD_UNANSWERED', problem)
  } finally {
    listener.close()
  }
}
