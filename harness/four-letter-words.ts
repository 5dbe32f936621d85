/** Sends four-letter-word commands, and parses the replies to `srvr` and `mntr`. */
import { type Dial, dial } from './raw-client.ts'

/** For polling, because a suspended server accepts the connection and never replies. */
export const pollTimeoutMs = 2_000

/**
 * The default timeout of 30 s allows for Apache's first `mntr`, which loads many classes.
 * @returns the whole reply, which is empty if nothing listens or replies in time
 */
export function fourLetterWord(
  port: number,
  word: string,
  options: Dial & { readonly timeoutMs?: number } = {},
): Promise<string> {
  return new Promise((resolve) => {
    let reply = ''
    const socket = dial(port, options).setEncoding('utf8')
    const timer = setTimeout(() => socket.destroy(), options.timeoutMs ?? 30_000)
    socket.write(word)
    socket.on('data', (chunk: string) => (reply += chunk))
    socket.on('error', () => {})
    socket.once('close', () => {
      clearTimeout(timer)
      resolve(reply)
    })
  })
}

export type Mode = 'leader' | 'follower' | 'observer' | 'read-only' | 'standalone'

export interface ServerState {
  readonly mode: Mode
  /** The zxid of the last applied transaction. */
  readonly zxid: bigint
  readonly nodeCount: number
}

/** The reply to `srvr`, or undefined while the server does not serve. */
export async function serverState(port: number, host?: string): Promise<ServerState | undefined> {
  const reply = await fourLetterWord(port, 'srvr', { host, timeoutMs: pollTimeoutMs })
  const mode = /^Mode: ([\w-]+)/m.exec(reply)?.[1] as Mode | undefined
  const zxid = /^Zxid: (0x[0-9a-f]+)$/m.exec(reply)?.[1]
  const nodeCount = /^Node count: (\d+)$/m.exec(reply)?.[1]
  if (mode === undefined || zxid === undefined || nodeCount === undefined) return undefined
  return { mode, zxid: BigInt(zxid), nodeCount: Number(nodeCount) }
}

/** The values of `mntr`, by name without the prefix `zk_`. */
export async function serverMetrics(port: number): Promise<ReadonlyMap<string, string>> {
  const lines = (await fourLetterWord(port, 'mntr')).matchAll(/^zk_(\S+)\t(.*)$/gm)
  return new Map(Array.from(lines, ([, name, value]) => [name!, value!]))
}
