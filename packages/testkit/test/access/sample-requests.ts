/** A request of each operation. The test of grants fails for an operation that is missing here. */
import * as p from '@quorate/protocol'

const { OpCode, encode, concatBytes, int } = p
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
  data: p.utf8Encode('x'),
  acl: p.openAcl,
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
type Encoder = { encode: (writer: p.JuteWriter, fields: Fields) => void }

/** The operations on one node, by the grant that they need. */
export const codecsByNeed: Record<'read' | 'write', Partial<Record<p.OpName, Encoder>>> = {
  read: {
    exists: p.pathWatchRequest,
    getData: p.pathWatchRequest,
    getChildren: p.pathWatchRequest,
    getChildren2: p.pathWatchRequest,
    getACL: p.pathRecord,
    getAllChildrenNumber: p.pathRecord,
    getNodeType: p.pathRecord,
    getChildrenPage: p.childrenPageRequest,
    addWatch: p.addWatchRequest,
    checkWatches: p.watchTypeRequest,
    removeWatches: p.watchTypeRequest,
    filteredList: p.filteredListRequest,
    listWithData: p.listWithDataRequest,
    listRecursive: p.pathLimitRequest,
    check: p.pathVersionRequest,
    checkNotExists: p.pathVersionRequest,
    checkStat: p.checkStatRequest,
    getHistory: p.historyRequest,
    getSubtreeHistory: p.subtreeHistoryRequest,
    readChanges: p.changesRequest,
  },
  write: {
    create: p.createRequest,
    create2: p.createRequest,
    createContainer: p.createRequest,
    createTTL: p.createTtlRequest,
    createIfNotExists: p.createRequest,
    setData: p.setDataRequest,
    setACL: p.setAclRequest,
    delete: p.pathVersionRequest,
    tryRemove: p.pathVersionRequest,
    removeRecursive: p.pathLimitRequest,
    deleteSubtree: p.deleteSubtreeRequest,
    forgetHistory: p.pathRecord,
  },
}

/** The other operations, by their rule. All but the last group have a case of their own. */
export const namesByRule: Record<string, readonly p.OpName[]> = {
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

export const rawRecord: p.Codec<Uint8Array> = {
  encode: (out, bytes) => out.writeBytes(bytes),
  decode: () => new Uint8Array(0),
}

export function recordOf(name: p.OpName, path: string): Uint8Array {
  const out = new p.JuteWriter()
  ;(codecsByNeed.read[name] ?? codecsByNeed.write[name])!.encode(out, fieldsOn(path))
  return out.copy()
}

export function multiOf(...operations: (readonly [p.OpName, path: string])[]): Uint8Array {
  const out = new p.JuteWriter()
  for (const [name, path] of operations) {
    p.writeMultiHeader(out, OpCode[name], false, -1)
    out.writeBytes(recordOf(name, path))
  }
  p.writeMultiHeader(out, -1, true, -1)
  return out.copy()
}

export function linearizable(type: number, record: Uint8Array): Uint8Array {
  return concatBytes([encode(int, type), record])
}
