/**
 * The bodies of multi and multiRead: { MultiHeader · record }* and a terminator.
 *
 *     MultiHeader = int type · boolean done · int err      (9 bytes; terminator: −1, true, −1)
 */
import {
  createRequest,
  type CreateRequest,
  createTtlRequest,
  type CreateTtlRequest,
  create2Response,
  errorResponse,
  getChildrenResponse,
  getDataResponse,
  pathRecord,
  pathVersionRequest,
  type PathVersionRequest,
  pathWatchRequest,
  type PathWatchRequest,
  setDataRequest,
  type SetDataRequest,
  statResponse,
} from './client-records.ts'
import {
  checkStatRequest,
  type CheckStatRequest,
  pathLimitRequest,
  type PathLimitRequest,
} from './keeper-records.ts'
import type { Codec } from '../jute/codec.ts'
import { JuteError } from '../jute/jute-error.ts'
import type { JuteReader } from '../jute/jute-reader.ts'
import type { JuteWriter } from '../jute/jute-writer.ts'
import { getNodeResponse, type GetNodeResponse } from './node-type.ts'
import { OpCode } from './op-code.ts'
import type { Stat } from './stat.ts'

/** A `mark` is sent as the header's `err`, which Apache ZooKeeper ignores in a request. It is not decoded. */
export type MultiOp =
  | ({ readonly type: 1 | 15 | 19 | 502 } & CreateRequest)
  | ({ readonly type: 21 } & CreateTtlRequest)
  | ({ readonly type: 2 | 13 | 501 | 505; readonly mark?: number } & PathVersionRequest)
  | ({ readonly type: 503 | 611 } & PathLimitRequest)
  | ({ readonly type: 504 } & CheckStatRequest)
  | ({ readonly type: 5; readonly mark?: number } & SetDataRequest)
  | ({ readonly type: 4 | 8 } & PathWatchRequest)

/** A result has its operation's type, except that every create that returns a Stat has type 15, and an error has type −1. */
export type MultiResult =
  | { readonly type: 1 | 502; readonly path: string }
  | { readonly type: 15; readonly path: string; readonly stat: Stat }
  | { readonly type: 2 | 13 | 501 | 503 | 504 | 505 }
  | { readonly type: 5; readonly stat: Stat }
  | { readonly type: 4; readonly data: Uint8Array | null; readonly stat: Stat }
  | { readonly type: 8; readonly children: readonly string[] }
  | ({ readonly type: 611 } & GetNodeResponse)
  | { readonly type: -1; readonly err: number }

const requestCodecs = new Map<number, Codec<never>>([
  [OpCode.create, createRequest],
  [OpCode.create2, createRequest],
  [OpCode.createContainer, createRequest],
  [OpCode.createTTL, createTtlRequest],
  [OpCode.delete, pathVersionRequest],
  [OpCode.check, pathVersionRequest],
  [OpCode.setData, setDataRequest],
  [OpCode.getData, pathWatchRequest],
  [OpCode.getChildren, pathWatchRequest],
  [OpCode.checkNotExists, pathVersionRequest],
  [OpCode.createIfNotExists, createRequest],
  [OpCode.removeRecursive, pathLimitRequest],
  [OpCode.checkStat, checkStatRequest],
  [OpCode.tryRemove, pathVersionRequest],
  [OpCode.getNode, pathLimitRequest],
] as [number, Codec<never>][])

const nothing: Codec<object> = { encode() {}, decode: () => ({}) }

const resultCodecs = new Map<number, Codec<never>>([
  [OpCode.create, pathRecord],
  [OpCode.create2, create2Response],
  [OpCode.delete, nothing],
  [OpCode.check, nothing],
  [OpCode.setData, statResponse],
  [OpCode.getData, getDataResponse],
  [OpCode.getChildren, getChildrenResponse],
  [OpCode.error, errorResponse],
  [OpCode.checkNotExists, nothing],
  [OpCode.createIfNotExists, pathRecord],
  [OpCode.removeRecursive, nothing],
  [OpCode.checkStat, nothing],
  [OpCode.tryRemove, nothing],
  [OpCode.getNode, getNodeResponse],
] as [number, Codec<never>][])

/** @throws JuteError JUTE_UNKNOWN_TYPE for an op that a multi cannot hold */
export const multiRequest: Codec<readonly MultiOp[]> = sequence<MultiOp>(requestCodecs, (op) =>
  'mark' in op ? op.mark : -1,
)
/** @throws JuteError JUTE_UNKNOWN_TYPE for a result type that is unknown */
export const multiResponse: Codec<readonly MultiResult[]> = sequence<MultiResult>(
  resultCodecs,
  (result) => ('err' in result ? result.err : 0),
)

export function writeMultiHeader(
  writer: JuteWriter,
  type: number,
  done: boolean,
  err: number,
): void {
  writer.writeInt(type)
  writer.writeBoolean(done)
  writer.writeInt(err)
}

function sequence<T extends { readonly type: number }>(
  codecs: ReadonlyMap<number, Codec<never>>,
  errOf: (element: T) => number,
): Codec<readonly T[]> {
  function codecOf(type: number): Codec<T> {
    const codec = codecs.get(type)
    if (codec === undefined)
      throw new JuteError(
        'JUTE_UNKNOWN_TYPE',
        `invalid operation type ${type} in a multi; expected one of ${[...codecs.keys()].join(', ')}`,
      )
    return codec
  }
  return {
    encode(writer, elements) {
      for (const element of elements) {
        writeMultiHeader(writer, element.type, false, errOf(element))
        codecOf(element.type).encode(writer, element)
      }
      writeMultiHeader(writer, -1, true, -1)
    },
    decode(reader: JuteReader) {
      const elements: T[] = []
      for (;;) {
        const type = reader.readInt()
        const done = reader.readBoolean()
        reader.readInt()
        if (done) return elements
        elements.push(Object.assign(codecOf(type).decode(reader), { type }))
      }
    },
  }
}
