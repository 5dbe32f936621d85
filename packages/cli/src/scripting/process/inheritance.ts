/** What a command inherits from this process: its descriptors, its environment and an ignored SIGHUP. */
import { stopSignals } from '../../terminal/signals.ts'

export interface Inheritance {
  /** The words to put before the command. */
  readonly prefix: readonly string[]
  readonly stdio: (number | 'ignore')[]
  readonly env: NodeJS.ProcessEnv
}

/** With these, systemd addresses its sockets and its watchdog to one process. */
const pidVariables = ['LISTEN_PID', 'WATCHDOG_PID']

export function inheritance(isOnTerminal: boolean): Inheritance {
  // `bin/quorate` lists the descriptors. LISTEN_PIDFDID names this process too, but is optional and cannot be rewritten.
  const { QUORATE_INHERITED_FDS: listed = '', LISTEN_PIDFDID: _, ...env } = process.env
  const descriptors = new Set([0, 1, 2, ...(listed.match(/\d+/g) ?? []).map(Number)])
  const length = Math.max(...descriptors) + 1
  const stdio = Array.from({ length }, (_item, fd) => (descriptors.has(fd) ? fd : 'ignore'))
  const steps = pidVariables
    .filter((name) => env[name] === String(process.pid))
    .map((name) => `${name}=$$`)
  // Node resets ignored signals in its children, which would undo nohup.
  if (isOnTerminal && !stopSignals.includes('SIGHUP')) steps.push('trap "" HUP')
  const script = [...steps, 'exec "$@"'].join('; ')
  return { prefix: steps.length === 0 ? [] : ['/bin/sh', '-c', script, 'quorate'], stdio, env }
}
