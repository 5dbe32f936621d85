/** kazoo clients lose their server while workers at their address keep trying an old password. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { authPacket, ErrorCode, OpCode, pathWatchRequest } from '@quorate/protocol'
import { adminLogin } from '../../harness/admin-api.ts'
import { ChildProgram } from '../../harness/child-program.ts'
import { python } from '../../harness/foreign-programs.ts'
import { installForeignPrograms } from '../../harness/install.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { ModeServers } from '../mode-servers.ts'
import { administrator, passwordFile } from './administrator.ts'

installForeignPrograms()

for (const [scheme, mode] of [
  ['sasl', 'zab'],
  ['sasl', 'raft,partitions'],
] as const)
  test(
    `ten holders keep their locks with ${scheme} on ${mode}`,
    { timeout: 180_000 },
    async (t) => {
      await using servers = new ModeServers(mode)
      const group = await servers.start([])
      const quorate = administrator(group.connectString, {
        QUORATE_DIGEST_USER: 'super',
        QUORATE_DIGEST_PASSWORD_FILE: passwordFile('harness'),
      })
      await quorate('users add orders --password-file', passwordFile('first'))
      await quorate('grants add orders /orders --allow write')
      await quorate('grants mode enforce')
      await using program = await ChildProgram.start({
        command: python,
        args: [join(import.meta.dirname, 'stale_workers.py'), group.connectString, scheme],
        logFile: join(group.directory, 'workers.log'),
      })
      await program.awaitOutput(/ready/)
      await group.members[0]!.kill()
      const [outcome] = await program.awaitOutput(/\{.*\}\}/, 100_000)
      t.diagnostic(outcome)
      assert.partialDeepStrictEqual(JSON.parse(outcome), { lockCount: 10, isNewServed: true })
    },
  )
