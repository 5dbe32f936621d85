/**
 * A program of node-disk.test.ts: it rolls its log and replaces its configuration while the process
 * has no free file descriptors.
 */
import { openSync } from 'node:fs'
import { devNull } from 'node:os'
import { rethrow } from '@quorate/log/disk/steps'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { blockingConfigurationDisk } from '../../src/membership-store/configuration-disk.ts'
import { NodeDisk } from '../../src/disk/node-disk.ts'

const directory = process.argv[2]
const disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })
const log = new TxnLog(disk, directory, { preallocateBytes: 0 })

/** Takes every free descriptor, as client connections would. */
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
