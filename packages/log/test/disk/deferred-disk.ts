import assert from 'node:assert/strict'
import type { Disk, DiskBackground } from '../../src/disk/disk.ts'
import { callBlocking, CallsInFlight } from '../../src/disk/background.ts'

const blocking = (): never => assert.fail('a file call blocks')

/** A disk that has only background calls. They complete when the test says so. */
export class DeferredDisk implements Disk {
  readonly openForRead = blocking
  readonly openForWrite = blocking
  readonly list = blocking
  readonly makeDirectory = blocking
  readonly rename = blocking
  readonly remove = blocking
  readonly syncNames = blocking
  readonly background: DiskBackground
  readonly pending: (() => void)[] = []

  constructor(files: Disk) {
    const calls = new CallsInFlight()
    this.background = {
      call: (call, done) => {
        const tracked = calls.track(done)
        this.pending.push(() => callBlocking(files, call, tracked))
      },
      whenIdle: (done) => calls.whenIdle(done),
    }
  }

  finish(): void {
    while (this.pending.length > 0) this.pending.shift()!()
  }
}
