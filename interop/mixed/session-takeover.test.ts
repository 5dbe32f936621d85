/** A session is taken over through a Quorate learner while a write of its previous owner waits for a quorum. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathRecord } from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { decode } from '@quorate/protocol/jute/codec'
import { Ensemble } from '../../harness/ensemble.ts'
import { fourLetterWord } from '../../harness/four-letter-words.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { until } from '../../harness/wait.ts'
import { mixedOptions } from './mixed-options.ts'

/** Waits until the server on this port has a request in flight. */
async function awaitOutstanding(port: number): Promise<void> {
  await until(async () => /^Outstanding: [1-9]/m.test(await fourLetterWord(port, 'srvr')))
}

for (const kind of ['apache', 'quorate'] as const)
  test(
    `the new owner gets its own answer, with ${kind} leading`,
    { timeout: 180_000 },
    async () => {
      const options = mixedOptions({
        voters: ['quorate', kind],
        observers: ['quorate'],
        configuration: ['syncLimit=30'],
        // The leader must outlast the suspension of its only follower.
        properties: { 'quorate.silentLeaderLimit': '0' },
      })
      await using ensemble = await Ensemble.start(options, [1, 2])
      await using disposables = new AsyncDisposableStack()
      const voter = ensemble.member(1)
      const leader = ensemble.member(2)
      const observer = ensemble.member(3)
      await leader.awaitServing('leader')
      const previous = await RawSession.open(leader.port)
      disposables.defer(() => previous.abandon())
      // The observer accepts a reconnect only if a quorum has confirmed its leader recently, as it does for this one.
      const other = await (await RawSession.open(observer.port)).moveTo(observer.port)
      await other.close()
      await voter.suspend()
      previous.sendCreate('/old', null)
      await awaitOutstanding(leader.port)
      const { sessionId, password } = previous
      const next = await RawSession.open(observer.port, { sessionId, password })
      disposables.defer(() => next.abandon())
      // With the container flag, which the observer forwards under another op code.
      next.sendCreate('/new', null, CreateMode.container)
      await awaitOutstanding(observer.port)
      voter.resume()
      const { err, body } = await next.reply()
      assert.deepEqual([err, decode(pathRecord, body).path, body.length], [0, '/new', 8])
    },
  )
