/** A session is taken over through a Quorate learner while a write of its previous owner waits for a quorum. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createRequest, decode, openAcl, OpCode, pathRecord } from '@quorate/protocol'
import { Ensemble } from '../../harness/ensemble.ts'
import { eventually } from '../../harness/wait.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { fourLetterWord } from '../../harness/four-letter-words.ts'
import { mixedOptions } from './mixed-options.ts'

function sendCreate(session: RawSession, path: string, flags: number): void {
  session.send(OpCode.create, createRequest, { path, data: null, acl: openAcl, flags })
}

/** Waits until the server on this port has a request in flight. */
async function awaitOutstanding(port: number): Promise<void> {
  await eventually({ what: 'a request in flight', timeoutMs: 10_000 }, async () =>
    /^Outstanding: [1-9]/m.test(await fourLetterWord(port, 'srvr')) ? true : undefined,
  )
}

for (const kind of ['apache', 'quorate'] as const)
  test(
    `the new owner gets its own answer, with ${kind} leading`,
    { timeout: 180_000 },
    async () => {
      await using disposables = new AsyncDisposableStack()
      const options = mixedOptions({
        voters: ['quorate', kind],
        observers: ['quorate'],
        configuration: ['syncLimit=30'],
      })
      const ensemble = await Ensemble.start(options, [1, 2])
      disposables.defer(() => ensemble.dispose())
      const [voter, leader, observer] = [ensemble.member(1), ensemble.member(2), ensemble.member(3)]
      await leader.awaitServing('leader')
      const previous = await RawSession.open(leader.port)
      disposables.defer(() => previous.abandon())
      await voter.suspend()
      sendCreate(previous, '/old', 0)
      await awaitOutstanding(leader.port)
      const { sessionId, password } = previous
      const next = await RawSession.open(observer.port, { sessionId, password })
      disposables.defer(() => next.abandon())
      // With the container flag, which the observer forwards under another op code.
      sendCreate(next, '/new', 4)
      await awaitOutstanding(observer.port)
      voter.resume()
      const { err, body } = await next.reply()
      assert.deepEqual([err, decode(pathRecord, body).path, body.length], [0, '/new', 8])
    },
  )
