/** A raw session that logs in, sends requests one at a time, and reads whole trees. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import {
  authPacket,
  getAclResponse,
  getChildrenResponse,
  getDataResponse,
  pathRecord,
} from '@quorate/protocol/client/client-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { decode, encode } from '@quorate/protocol/jute/codec'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { RawSession } from '../../../harness/raw-session.ts'
import { children, createSequential, get, getAcl, type Request } from './requests.ts'

/** Both fields are hexadecimal. */
export interface StoredSession {
  readonly id: string
  readonly password: string
}

/** A node as the files in `expected/` describe it. Some of them have only a part of the fields. */
export interface StoredNode {
  /** In Base64, or the SHA-256 of a long value. */
  readonly data: string | null
  readonly czxid: string
  readonly mzxid: string
  readonly ctime: number
  readonly mtime: number
  readonly version: number
  readonly cversion: number
  readonly aversion: number
  readonly ephemeralOwner: string
  readonly dataLength: number
  readonly numChildren: number
  readonly pzxid: string
  readonly acl: string
}

export type NodesByPath = Record<string, StoredNode>

/** Servers rewrite these nodes while they run. */
const changingNodes = /^\/zookeeper\/(config|cluster|partitions)$/
const sessionTimeoutMs = 40_000
export const literalLengthMax = 300

export function digestOf(value: string | Uint8Array): string {
  return `sha256:${createHash('sha256').update(value).digest('hex')}`
}

function hex(value: number | bigint): string {
  return `0x${BigInt.asUintN(64, BigInt(value)).toString(16)}`
}

function storedData(data: Uint8Array | null): string | null {
  if (data === null) return null
  return data.length > literalLengthMax ? digestOf(data) : Buffer.from(data).toString('base64')
}

export class FixtureSession {
  readonly raw: RawSession

  private constructor(raw: RawSession) {
    this.raw = raw
  }

  /** @returns `refused` if the server does not know the session, and `unavailable` if it does not answer */
  static async dial(
    port: number,
    stored?: StoredSession,
  ): Promise<FixtureSession | 'refused' | 'unavailable'> {
    const resumed = stored && {
      sessionId: BigInt.asIntN(64, BigInt(stored.id)) as SessionId,
      password: Buffer.from(stored.password, 'hex'),
    }
    try {
      return new FixtureSession(
        await RawSession.open(port, { timeOut: sessionTimeoutMs, ...resumed }),
      )
    } catch (error) {
      return (error as Error).message === 'the session is refused' ? 'refused' : 'unavailable'
    }
  }

  get stored(): StoredSession {
    return { id: hex(this.raw.sessionId), password: Buffer.from(this.raw.password).toString('hex') }
  }

  /** @returns whether the server accepts `USER:PASSWORD`. It may close the connection instead of replying. */
  async logIn(login: string): Promise<boolean> {
    const packet = encode(authPacket, { type: 0, scheme: 'digest', auth: Buffer.from(login) })
    this.raw.client.sendRequest(Xid.auth, OpCode.auth, packet)
    const reply = await this.raw.reply().catch(() => undefined)
    return reply?.err === 0
  }

  /** Sends pings until the result is disposed of. Their replies are not read, so the session is of no other use afterwards. */
  keepAlive(): Disposable {
    const timer = setInterval(() => this.raw.client.sendRequest(Xid.ping, OpCode.ping), 3_000)
    return { [Symbol.dispose]: () => clearInterval(timer) }
  }

  /** @returns the error code, or 0 */
  async code(request: Request): Promise<number> {
    request.send(this.raw)
    return (await this.raw.reply()).err
  }

  /** Sends the requests together. All must succeed. @returns the bodies of the replies */
  async perform(...requests: readonly Request[]): Promise<readonly Uint8Array[]> {
    for (const request of requests) request.send(this.raw)
    const bodies: Uint8Array[] = []
    for (const { description } of requests) {
      const { err, body } = await this.raw.reply()
      assert.equal(err, 0, `${description} failed with ${err}`)
      bodies.push(body)
    }
    return bodies
  }

  /** Creates a sequential child. @returns its path */
  async createNext(parent: string): Promise<string> {
    const [body] = await this.perform(createSequential(`${parent}/n-`))
    return decode(pathRecord, body!).path
  }

  async childrenOf(path: string): Promise<readonly string[]> {
    const [body] = await this.perform(children(path))
    return decode(getChildrenResponse, body!).children
  }

  /** Every node of the subtree, parents first. */
  async readTree(path = '/', nodes: NodesByPath = {}): Promise<NodesByPath> {
    if (changingNodes.test(path)) return nodes
    const [value, access, listing] = await this.perform(get(path), getAcl(path), children(path))
    const { data, stat } = decode(getDataResponse, value!)
    const entries = decode(getAclResponse, access!).acl ?? []
    nodes[path] = {
      data: storedData(data),
      ...stat,
      czxid: hex(stat.czxid),
      mzxid: hex(stat.mzxid),
      pzxid: hex(stat.pzxid),
      ephemeralOwner: hex(stat.ephemeralOwner),
      acl: entries.map(({ perms, id }) => `${perms}:${id.scheme}:${id.id}`).join(' '),
    }
    for (const name of decode(getChildrenResponse, listing!).children.toSorted())
      await this.readTree(`${path === '/' ? '' : path}/${name}`, nodes)
    return nodes
  }
}

/** Keeps only these fields of each node. */
export function withFields(
  nodes: NodesByPath,
  fields: readonly (keyof StoredNode)[],
): Record<string, Partial<StoredNode>> {
  return Object.fromEntries(
    Object.entries(nodes).map(([path, node]) => [
      path,
      Object.fromEntries(fields.map((field) => [field, node[field]])),
    ]),
  )
}
