/** The client session of `quorate export` and `import`. */
import { parseConnectString, ZooKeeper } from '@quorate/client'
import { wholeNumber } from '../arguments/command-line.ts'
import {
  type CredentialFlags,
  credentialFlags,
  type Credentials,
  digestHelp,
  loadCredentials,
} from '../backup/credentials.ts'
import type { Messages } from '../backup/data-tool.ts'
import { DataToolError, reasonOf } from '../backup/data-tool-error.ts'
import { diagnoseTls } from '../connection/tls-diagnosis.ts'

export type Client = ZooKeeper<'bytes'>

export const sessionFlags: typeof credentialFlags &
  Readonly<Record<'server' | 'timeout', { readonly type: 'string' }>> = {
  ...credentialFlags,
  server: { type: 'string' },
  timeout: { type: 'string' },
}

export const sessionHelp: string = `  --server SERVERS              the connect string (default localhost:2181)
  --timeout MS                  the longest wait for a reply (default 30000)
${digestHelp}`

export interface SessionArguments {
  readonly servers: string
  /** Empty if there is none. */
  readonly chroot: string
  readonly timeoutMs: number
  readonly flags: CredentialFlags
}

/** @throws Error that says which argument is wrong */
export function sessionArgumentsOf(
  flags: CredentialFlags & { readonly server?: string; readonly timeout?: string },
): SessionArguments {
  const { server: servers = 'localhost:2181', timeout = '30000' } = flags
  return {
    servers,
    chroot: parseConnectString(servers).chroot,
    timeoutMs: wholeNumber('--timeout', timeout),
    flags,
  }
}

/** Whether the server keeps this node for itself. */
export function isSystemPath({ chroot }: SessionArguments, path: string): boolean {
  return /^\/zookeeper(\/|$)/.test(chroot + path)
}

/** @throws DataToolError SERVER_UNREACHABLE; ConnectionOptionError */
export async function withSession(
  { servers, timeoutMs, flags }: SessionArguments,
  { warn }: Messages,
  work: (zk: Client, credentials: Credentials) => Promise<void>,
): Promise<void> {
  const credentials = await loadCredentials(flags, warn)
  const { digest, ...security } = credentials
  const limits = { deadlineMs: timeoutMs, requestBytesMax: 2 ** 31 - 1, replyBytesMax: 2 ** 31 - 1 }
  const zk = new ZooKeeper(servers, { ...security, ...limits, codec: 'bytes' })
  try {
    try {
      if (digest !== undefined) await zk.addAuth('digest', digest)
      await zk.sync()
    } catch (cause) {
      const [finding] =
        zk.sessionId === undefined
          ? await diagnoseTls(parseConnectString(servers).servers, security.tls)
          : []
      throw new DataToolError(
        'SERVER_UNREACHABLE',
        `Cannot open a session on ${servers}: ${finding ?? `${reasonOf(cause)}.`}`,
        cause,
      )
    }
    await work(zk, credentials)
  } finally {
    await zk.close({ deadlineMs: zk.sessionId === undefined ? 0 : timeoutMs })
  }
}
