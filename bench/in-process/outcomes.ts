/** What recording the outcomes of writes costs a server: CPU time per applied write, and memory per session. */
import {
  encode,
  juteMaxBufferDefault,
  makeZxid,
  OpCode,
  setDataRequest,
  JuteReader,
  JuteWriter,
} from '@quorate/protocol'
import { nativePlatform } from '@quorate/server'
import { Tree } from '@quorate/tree'
import { count, parseOptions } from '../runner/options.ts'
import { cpuUsSince, liveBytes } from '../runner/process-usage.ts'
import { record } from '../runner/record.ts'

const options = parseOptions({
  writes: count(200_000),
  rounds: count(9),
  sessions: count(100_000),
  save: false,
})

interface Txns {
  readonly bytes: Uint8Array
  readonly ends: readonly number[]
}

/** Writes of 100 bytes, from 50 sessions in rotation. */
function prepareTxns(): Txns {
  const tree = freshTree()
  const preparer = tree.preparer({
    extendedTypesEnabled: true,
    enforceQuota: false,
    skipAcl: true,
    digestEnabled: true,
    juteMaxBuffer: juteMaxBufferDefault,
  })
  const request = encode(setDataRequest, { path: '/', data: new Uint8Array(100), version: -1 })
  const writer = new JuteWriter(options.writes * 200)
  const ends: number[] = []
  for (let i = 0; i < options.writes; i++) {
    const zxid = makeZxid(1, i + 1)
    const start = writer.position
    const context = {
      sessionHigh: 1,
      sessionLow: i % 50,
      cxid: 1 + Math.floor(i / 50),
      zxid,
      timeMs: 1_700_000_000_000 + i,
      identities: [],
    }
    preparer.prepare(OpCode.setData, new JuteReader(request), context, writer)
    tree.apply(writer.bytes, start, writer.position)
    preparer.applied(zxid)
    ends.push(writer.position)
  }
  return { bytes: writer.bytes, ends }
}

function freshTree(): Tree {
  const tree = new Tree({ platform: nativePlatform, extendedTypesEnabled: true })
  tree.createSystemNodes()
  return tree
}

/** @returns the CPU time per write in ns, which other processes affect less than the elapsed time */
function applyAll({ bytes, ends }: Txns, isRecording: boolean): number {
  const tree = freshTree()
  if (!isRecording) tree.outcomes.record = () => {}
  const before = process.cpuUsage()
  let start = 0
  for (const end of ends) {
    tree.apply(bytes, start, end)
    start = end
  }
  return (cpuUsSince(before) * 1_000) / ends.length
}

/** The memory for a session with one recorded outcome, excluding the fixed cost that any written-to server has. */
async function bytesPerSession(bodyBytes: number): Promise<number> {
  const { outcomes } = freshTree()
  const body = { bytes: new Uint8Array(bodyBytes), position: bodyBytes }
  const write = (id: number, zxid: number): void =>
    outcomes.record(
      { sessionHigh: 0x1_0000, sessionLow: id, cxid: 1, zxid, timeMs: 0 },
      { err: 0, start: 0, body },
    )
  for (let zxid = 1; zxid <= 100_000; zxid++) write(0, zxid)
  const countBefore = outcomes.count
  const bytesBefore = await liveBytes()
  for (let id = 1; id <= options.sessions; id++) write(id, 100_000 + id)
  const grownBytes = (await liveBytes()) - bytesBefore
  const keptCount = outcomes.count - countBefore
  if (keptCount !== options.sessions) throw new Error(`${keptCount} outcomes are kept`)
  return grownBytes / options.sessions
}

await record(options, { folder: 'outcomes' }, async (reporter) => {
  const txns = prepareTxns()
  // The fastest round counts, because other processes can only add to the time.
  let applyNs = Infinity
  let applyWithoutNs = Infinity
  for (let round = 0; round < options.rounds; round++) {
    applyNs = Math.min(applyNs, applyAll(txns, true))
    applyWithoutNs = Math.min(applyWithoutNs, applyAll(txns, false))
  }
  reporter('tree')('outcomes', {
    applyNs,
    applyWithoutNs,
    recordNs: applyNs - applyWithoutNs,
    'bytes per session, after an error or a delete': await bytesPerSession(0),
    'bytes per session, after a create': await bytesPerSession(32),
    'bytes per session, after a set': await bytesPerSession(68),
  })
})
