/** Four-letter words: one connection, one word, one answer. */
import { connect } from 'node:net'

/** For polling, where the server may be suspended. */
const pollTimeoutMs = 2_000
/** Apache's first `mntr` loads many classes, which is slow on a busy machine. */
const figuresTimeoutMs = 30_000

/** @returns the whole answer; empty when nothing answers */
export function askWord(
  port: number,
  word: string,
  host = '127.0.0.1',
  timeoutMs: number = pollTimeoutMs,
): Promise<string> {
  return new Promise((resolve) => {
    let answer = ''
    const socket = connect({ host, port })
    // A stopped process accepts and never answers.
    const timer = setTimeout(() => socket.destroy(), timeoutMs)
    socket.setEncoding('latin1')
    socket.once('connect', () => socket.write(word))
    socket.on('data', (chunk: string) => (answer += chunk))
    socket.once('error', () => {})
    socket.once('close', () => {
      clearTimeout(timer)
      resolve(answer)
    })
  })
}

export type Mode = 'leader' | 'follower' | 'observer' | 'read-only' | 'standalone'

export interface ServerState {
  readonly mode: Mode
  /** Of the last transaction that was applied. */
  readonly zxid: bigint
  readonly nodeCount: number
}

/** What `srvr` says; undefined while the server does not serve. */
export async function serverState(port: number, host?: string): Promise<ServerState | undefined> {
  const answer = await askWord(port, 'srvr', host)
  const mode = /^Mode: ([\w-]+)/m.exec(answer)?.[1] as Mode | undefined
  const zxid = /^Zxid: (0x[0-9a-f]+)$/m.exec(answer)?.[1]
  const nodeCount = /^Node count: (\d+)$/m.exec(answer)?.[1]
  if (mode === undefined || zxid === undefined || nodeCount === undefined) return undefined
  return { mode, zxid: BigInt(zxid), nodeCount: Number(nodeCount) }
}

/** The figures of `mntr`, as text, without the prefix `zk_`. */
export async function serverFigures(port: number): Promise<ReadonlyMap<string, string>> {
  const figures = new Map<string, string>()
  const answer = await askWord(port, 'mntr', undefined, figuresTimeoutMs)
  for (const [, name, value] of answer.matchAll(/^zk_(\S+)\t(.*)$/gm)) figures.set(name!, value!)
  return figures
}
