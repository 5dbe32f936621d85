/** A request of each operation. The test of grants fails for an operation that is missing here. */
import { openAcl } from '@quorate/protocol/client/acl'
import { changesRequest, historyRequest } from '@quorate/protocol/client/change-records'
import {
  addWatchRequest,
  createRequest,
  createTtlRequest,
  pathRecord,
  pathVersionRequest,
  pathWatchRequest,
  setAclRequest,
  setDataRequest,
  watchTypeRequest,
} from '@quorate/protocol/client/client-records'
import {
  checkStatRequest,
  filteredListRequest,
  listWithDataRequest,
  pathLimitRequest,
} from '@quorate/protocol/client/keeper-records'
import {
  childrenPageRequest,
  deleteSubtreeRequest,
} from '@quorate/protocol/client/large-tree-records'
import { writeMultiHeader } from '@quorate/protocol/client/multi-records'
import { OpCode, type OpName } from '@quorate/protocol/client/op-code'
import { subtreeHistoryRequest } from '@quorate/protocol/client/subtree-records'
import { type Codec, encode, int } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { concatBytes } from '@quorate/protocol/jute/bytes'

const zxids = { czxid: -1, mzxid: -1, pzxid: -1, ctime: -1, mtime: -1 }
const stat = {
  ...zxids,
  version: -1,
  cversion: -1,
  aversion: -1,
  ephemeralOwner: -1n,
  dataLength: -1,
  numChildren: -1,
}
/** Each codec takes the fields that it knows. */
export const fieldsOn = (path: string) => ({
  path,
  data: utf8Encode('x'),
  acl: openAcl,
  flags: 0,
  ttl: 0,
  version: -1,
  watch: false,
  stat,
  filter: 0,
  limit: 100,
  withStats: true,
  withData: true,
  after: '',
  before: null,
  group: 0,
  sinceMs: -1,
  cursor: null,
  streamId: 1,
  scope: 0,
  mode: 0,
  type: 3,
})
type Fields = ReturnType<typeof fieldsOn>
type Encoder = { encode: (writer: JuteWriter, fields: Fields) => void }

/** The operations on one node, by the grant that they need. */
export const codecsByNeed: Record<'read' | 'write', Partial<Record<OpName, Encoder>>> = {
  read: {
    exists: pathWatchRequest,
    getData: pathWatchRequest,
    getChildren: pathWatchRequest,
    getChildren2: pathWatchRequest,
    getACL: pathRecord,
    getAllChildrenNumber: pathRecord,
    getNodeType: pathRecord,
    getNode: pathLimitRequest,
    getChildrenPage: childrenPageRequest,
    addWatch: addWatchRequest,
    checkWatches: watchTypeRequest,
    removeWatches: watchTypeRequest,
    filteredList: filteredListRequest,
    listWithData: listWithDataRequest,
    listRecursive: pathLimitRequest,
    check: pathVersionRequest,
    checkNotExists: pathVersionRequest,
    checkStat: checkStatRequest,
    getHistory: historyRequest,
    getSubtreeHistory: subtreeHistoryRequest,
    readChanges: changesRequest,
  },
  write: {
    create: createRequest,
    create2: createRequest,
    createContainer: createRequest,
    createTTL: createTtlRequest,
    createIfNotExists: createRequest,
    setData: setDataRequest,
    setACL: setAclRequest,
    delete: pathVersionRequest,
    tryRemove: pathVersionRequest,
    removeRecursive: pathLimitRequest,
    deleteSubtree: deleteSubtreeRequest,
    forgetHistory: pathRecord,
  },
}

/** The other operations, by their rule. All but the last group have a case of their own. */
export const namesByRule: Record<string, readonly OpName[]> = {
  each: ['multi', 'multiRead', 'linearizableRead'],
  ensemble: ['reconfig', 'partitionAdmin'],
  results: ['setWatches', 'setWatches2', 'getEphemerals', 'outcomes'],
  none: [
    'ping',
    'auth',
    'sasl',
    'whoAmI',
    'sync',
    'closeSession',
    'createSession',
    'deleteContainer',
    'notification',
    'partition',
    'error',
  ],
}

export const rawRecord: Codec<Uint8Array> = {
  encode: (out, bytes) => out.writeBytes(bytes),
  decode: () => new Uint8Array(0),
}

export function recordOf(name: OpName, path: string): Uint8Array {
  const out = new JuteWriter()
  ;(codecsByNeed.read[name] ?? codecsByNeed.write[name])!.encode(out, fieldsOn(path))
  return out.copy()
}

export function multiOf(...operations: (readonly [OpName, path: string])[]): Uint8Array {
  const out = new JuteWriter()
  for (const [name, path] of operations) {
    writeMultiHeader(out, OpCode[name], false, -1)
    out.writeBytes(recordOf(name, path))
  }
  writeMultiHeader(out, -1, true, -1)
  return out.copy()
}

export function linearizable(type: number, record: Uint8Array): Uint8Array {
  return concatBytes([encode(int, type), record])
}
