import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerLink } from '@quorate/consensus/engine/peer-link'
import { connectPipe } from '../../src/channel/pipe.ts'
import { VirtualEnvironment } from '../virtual-environment.ts'

/** The far end echoes each chunk. The log shows what the near end receives, and when the echo has been written. */
function connect(answersAtOnce: boolean) {
  const environment = new VirtualEnvironment()
  const log: (number[] | 'echoed')[] = []
  const ends = {} as { near: PeerLink; far: PeerLink }
  const ignored = { drained() {}, closed() {} }
  const record = (bytes: Uint8Array, start: number, end: number): void =>
    void log.push([...bytes.subarray(start, end)])
  const echo = (bytes: Uint8Array, start: number, end: number): void => {
    ends.far.write(bytes, start, end)
    log.push('echoed')
  }
  connectPipe(
    (run) => environment.defer(run),
    { opened: (link) => ((ends.near = link), { ...ignored, received: record }), failed() {} },
    (link) => ((ends.far = link), { ...ignored, received: echo }),
    { answersAtOnce },
  )
  environment.run()
  const send = (from: 'near' | 'far', byte: number): boolean =>
    ends[from].write(Uint8Array.of(byte), 0, 1)
  return { ...ends, log, send, run: () => environment.run() }
}

test('an answer arrives during its write only if the pipe answers at once', () => {
  for (const answersAtOnce of [false, true]) {
    const { log, send, run } = connect(answersAtOnce)
    send('near', 1)
    assert.equal(log.length, 0)
    run()
    assert.deepEqual(log, answersAtOnce ? [[1], 'echoed'] : ['echoed', [1]])
  }
})

test('an answer overtakes no earlier output, and waits for a paused end', () => {
  const { near, log, send, run } = connect(true)
  send('near', 2)
  send('far', 1)
  run()
  assert.deepEqual(log.splice(0), ['echoed', [1, 2]])
  near.pause()
  send('near', 3)
  run()
  assert.deepEqual(log.splice(0), ['echoed'])
  near.resume()
  run()
  assert.deepEqual(log, [[3]])
})
