/** Apache ZooKeeper and Quorate write the same audit entries for the same requests. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { creatorAcl, openAcl, Perms } from '@quorate/protocol/client/acl'
import {
  authPacket,
  createRequest,
  pathVersionRequest,
  reconfigRequest,
  setAclRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { type MultiOp, multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { startApache } from '../../harness/apache-server.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import type { ServerProcess } from '../../harness/server-process.ts'

const folder = scratchDirectory('audit')

const node = { data: null, acl: openAcl }

const twice = async (request: () => Promise<unknown>): Promise<void> => {
  await request()
  await request()
}

async function makeRequests(port: number): Promise<void> {
  const session = await RawSession.open(port, { timeOut: 30_000 })
  for (const flags of [0, 1, 2, 3]) await twice(() => session.create(`/n${flags}`, null, flags))
  await session.call(OpCode.createContainer, createRequest, {
    ...node,
    path: '/c',
    flags: CreateMode.container,
  })
  await twice(() =>
    session.call(OpCode.setData, setDataRequest, { path: '/n0', data: null, version: 0 }),
  )
  const ops: MultiOp[] = [
    { type: OpCode.check, path: '/n0', version: 1 },
    { type: OpCode.create, ...node, path: '/m', flags: 0 },
    { type: OpCode.setData, path: '/m', data: null, version: 0 },
    { type: OpCode.delete, path: '/n0', version: 1 },
  ]
  await twice(() => session.call(OpCode.multi, multiRequest, ops))
  await session.call(OpCode.auth, authPacket, {
    type: 0,
    scheme: 'digest',
    auth: Buffer.from('bob:x'),
  })
  const acl = [
    ...creatorAcl,
    { perms: Perms.read | Perms.admin, id: { scheme: 'ip', id: '10.0.0.0/8' } },
  ]
  await twice(() => session.call(OpCode.setACL, setAclRequest, { path: '/m', acl, version: 0 }))
  await twice(() => session.call(OpCode.delete, pathVersionRequest, { path: '/m', version: -1 }))
  await session.call(OpCode.reconfig, reconfigRequest, {
    joiningServers: null,
    leavingServers: '1',
    newMembers: null,
    curConfigId: -1,
  })
  await session.close()
}

/** Sorted, and with sorted users, because Apache ZooKeeper takes users and ephemeral nodes from hash sets. */
async function entriesOf(server: ServerProcess, file: string): Promise<readonly string[]> {
  await using running = server
  await makeRequests(running.port)
  await running.stop()
  const entries = readFileSync(file, 'utf8').match(/\b(?:session|user)=.*\tresult=\w+$/gm) ?? []
  return entries
    .map((entry) => entry.replace(/^session=0x[\da-f]+/, 'session=ID'))
    .map((entry) => entry.replace(/(?<=user=)\S+/, (users) => users.split(',').toSorted().join()))
    .toSorted()
}

test('the audit entries equal those of Apache ZooKeeper', { timeout: 120_000 }, async () => {
  const apacheFile = join(folder, 'apache.log')
  const quorateFile = join(folder, 'quorate.log')
  const apache = await startApache({
    properties: {
      'zookeeper.audit.enable': 'true',
      'org.slf4j.simpleLogger.logFile': apacheFile,
      'org.slf4j.simpleLogger.log.org.apache.zookeeper.audit': 'info',
    },
  })
  const expected = await entriesOf(apache, apacheFile)
  const quorate = await startQuorate({
    properties: { 'zookeeper.audit.enable': 'true', 'quorate.audit.file': quorateFile },
  })
  assert.ok(expected.length > 20, expected.join('\n'))
  assert.deepEqual(await entriesOf(quorate, quorateFile), expected)
})
