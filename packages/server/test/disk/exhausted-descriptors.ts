/**
 * A program of node-disk.test.ts: its log goes on to the next file, and the one after, and its configuration is replaced, when the process
 * may open nothing more.
 */
import { openSync } from 'node:fs'
import { devNull } from 'node:os'
import { rethrow, TxnLog } from '@quorate/log'
import { blockingConfigurationDisk } from '../../src/membership-store/configuration-disk.ts'
import { NodeDisk } from '../../src/disk/node-disk.ts'

const directory = process.argv[2]
const disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })
const log = new TxnLog(disk, directory, { preallocateBytes: 0 })

/** As connections do, which also take what a file leaves. */
function takeAll(): void {
  try {
    for (;;) openSync(devNull, 'r')
  } catch {
    // That was the last one.
  }
}

for (let zxid = 1; zxid <= 40; zxid++) {
  takeAll()
  log.append(zxid, new Uint8Array(8))
  log.sync((error) => {
    if (error !== undefined) throw error
  })
  log.roll()
  disk.openForRead(`${directory}/log.${zxid.toString(16)}`).close()
}

takeAll()
blockingConfigurationDisk.replace(`${directory}/zoo.cfg`, new Uint8Array(8), rethrow)
takeAll()
blockingConfigurationDisk.read(`${directory}/zoo.cfg`)
