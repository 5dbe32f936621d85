/** Preloaded with `--import`: blocks the event loop for good after the first megabyte from the leader. */
import { writeSync } from 'node:fs'
import { PeerSocketLink } from '../../packages/server/src/network/peer-ports/peer-socket-link.ts'

const receive = Reflect.get(PeerSocketLink.prototype, 'receive')
let receivedBytes = 0

PeerSocketLink.prototype.receive = function (bytes, end) {
  receivedBytes += end
  if (receivedBytes < 1_000_000) return receive.call(this, bytes, end)
  writeSync(2, 'Blocked.\n')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
}
