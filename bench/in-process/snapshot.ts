/** How fast a snapshot with nodes of 100 bytes is written and read, without the work of the tree. */
import { listSnapshots, readSnapshot, SnapshotWriter, writeSnapshot } from '@quorate/log'
import { NodeDisk } from '@quorate/server'
import type { SnapshotImage } from '@quorate/tree'
import { count, parseOptions } from '../runner/options.ts'
import { record } from '../runner/record.ts'
import { scratchDirectory } from '../runner/scratch.ts'

const options = parseOptions({ nodes: count(1_000_000), repetitions: count(3), save: false })
const disk = new NodeDisk({ chooseSyncMode: () => 'threaded' })
const data = new Uint8Array(100).fill(1)
const stat = new Uint8Array(60)
let written = 0

const image: SnapshotImage = {
  zxid: options.nodes,
  digest: { high: 0, low: 0 },
  outcomes: undefined,
  writeNext(writer, lengthTarget) {
    if (written === 0) {
      writer.writeInt(0)
      writer.writeInt(0)
    }
    const stop = writer.position + lengthTarget
    while (writer.position < stop && written < options.nodes) {
      writer.writeString(`/node-${written++}`)
      writer.writeBuffer(data)
      writer.writeLong(-1)
      writer.writeBytes(stat)
    }
    if (written < options.nodes) return true
    writer.writeString('/')
    return false
  },
  close() {},
}

await record(options, { folder: 'snapshot' }, async (reporter) => {
  using directory = scratchDirectory(options)
  const writeStartMs = performance.now()
  const writer = new SnapshotWriter(disk, directory.path, image)
  await new Promise((resolve) => writeSnapshot(writer, resolve))
  const milliseconds = performance.now() - writeStartMs
  reporter('log')('write', { milliseconds, megabytes: writer.writtenBytes / 1e6 })
  for (let repetition = 1; repetition <= options.repetitions; repetition++) {
    let nodes = 0
    const loader = { addSession() {}, addAcl() {}, addNode: () => void nodes++, finish() {} }
    const startMs = performance.now()
    readSnapshot({ disk, snapshot: listSnapshots(disk, directory.path)[0]!, loader })
    reporter('log', repetition)('read', { milliseconds: performance.now() - startMs, nodes })
  }
})
