/** The running processes of this machine, from /proc on Linux and from ps(1) elsewhere. */
import { spawnSync } from 'node:child_process'
import { closeSync, constants, openSync, readdirSync, readFileSync } from 'node:fs'
import { ifReadable } from '@quorate/protocol/platform/if-readable'

export interface ProcessEntry {
  readonly pid: number
  readonly parent: number
  /** The process group where the system does not show sessions. */
  readonly session: number
  /** Whether the signals of the terminal's keys reach this process. */
  readonly isForeground: boolean
  /** Differs from that of a later process with the same ID. */
  readonly identity: string
}

/** Zombies are left out. The list is empty if the system offers none. */
export function processTable(): readonly ProcessEntry[] {
  return process.platform === 'linux' ? tableFromProc() : tableFromPs()
}

/** The variables with which the process was started. Only Linux shows them. */
export function environmentOf(pid: number): string {
  return readProc(pid, 'environ')
}

/** Whether this process has a controlling terminal. */
export function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', constants.O_RDONLY | constants.O_NONBLOCK))
    return true
  } catch {
    return false
  }
}

function tableFromProc(): ProcessEntry[] {
  return readdirSync('/proc').flatMap((name) => {
    const pid = Number(name)
    const stat = Number.isInteger(pid) ? readProc(pid, 'stat') : ''
    // The fields follow the program's name, which is in parentheses and may contain anything.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    const [state, parent, group, session, , foregroundGroup] = fields
    if (stat === '' || state === 'Z') return []
    return {
      pid,
      parent: Number(parent),
      session: Number(session),
      isForeground: group === foregroundGroup,
      identity: `${pid} ${fields[19]}`,
    }
  })
}

function tableFromPs(): ProcessEntry[] {
  const columns = ['pid', 'ppid', 'pgid', 'stat', 'lstart'].flatMap((name) => ['-o', `${name}=`])
  const { stdout } = spawnSync('ps', ['-A', ...columns], { encoding: 'utf8', timeout: 1_000 })
  return (stdout ?? '').split('\n').flatMap((line) => {
    const [pid, parent, group, state, ...started] = line.trim().split(/\s+/)
    if (state === undefined || state.startsWith('Z')) return []
    return {
      pid: Number(pid),
      parent: Number(parent),
      session: Number(group),
      isForeground: state.includes('+'),
      identity: `${pid} ${started.join(' ')}`,
    }
  })
}

/** Empty if the process has exited or belongs to another user. */
function readProc(pid: number, file: string): string {
  return ifReadable(() => readFileSync(`/proc/${pid}/${file}`, 'utf8')) ?? ''
}
