import assert from 'node:assert/strict'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { GroupMode } from '../../src/group/group-mode.ts'
import type { LanePort } from '../../src/group/lane-port.ts'
import { ReplicaGroupService } from '../../src/group/replica-group-service.ts'
import { TestClient } from '../replica-fixture.ts'
import type { TestServer } from '../roles/engineless-ensemble.ts'

export const id = 0x42n as SessionId
export const identities = [{ scheme: 'digest', id: 'ann:hash' }]

/** A data group whose rules record each write, refuse generation 0, and answer a command with its first byte. */
export function testGroupMode(admitted: unknown[] = []): GroupMode {
  return {
    isRoot: false,
    leadingStarted: ({ preparer }) => ({
      command: (body) => (context, writer) =>
        preparer.preparePartition({ result: body[0] }, context, writer),
      admit(session, claim, type, _reader, context) {
        admitted.push({ session, claim, type, identities: context.identities })
        return claim.generation === 0 ? -601 : ErrorCode.Ok
      },
      admitClose: () => ErrorCode.Ok,
      mayClean: () => true,
      applied() {},
    }),
    isRecorded: () => true,
    markerOf: () => undefined,
    serviceStarted() {},
    serviceHeld() {},
    serviceResumed() {},
    serviceEnded() {},
    applied() {},
    turnEnding() {},
    turnEnded() {},
  }
}

export function serviceOf({ service, tree, sessionIds }: TestServer): ReplicaGroupService {
  const unusedId = sessionIds.next(() => false)
  const ledger = { openImage: () => assert.fail('no image is needed') }
  return new ReplicaGroupService({ service, tree, ledger, isRoot: false, unusedId, entered() {} })
}

export function openLane(server: TestServer, generation: number): TestClient {
  const lane: LanePort & { refusal: number } = {
    claim: { generation, token: 'a lane' },
    refusal: ErrorCode.Ok,
    admitRead: () => lane.refusal,
    isVisible: () => true,
    hiddenBelow: () => 0,
    writeFailed: (err) => void (lane.refusal = err),
    identified() {},
    isCongested: false,
    awaitRoom: () => assert.fail('this lane is never congested'),
    released() {},
  }
  const client = Object.assign(new TestClient(server, '127.0.0.1'), { lane })
  const session = { id, timeoutMs: 4_000, capabilities: undefined, identities }
  client.connection = serviceOf(server).resume(client, session)!
  return client
}
