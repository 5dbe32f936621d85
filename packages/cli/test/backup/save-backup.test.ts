import assert from 'node:assert/strict'
import { once } from 'node:events'
import fs from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { exposeMocks } from '../../../server/test/server-fixture.ts'
import { saveBackup } from '../../src/backup/save-backup.ts'
import type { AdminRequest } from '../../src/connection/admin-request.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { fixture } from '../tool-run.ts'

const scratch = scratchFolder()

test('a backup is saved on a mount that stores a file only when it is closed', async (t) => {
  const snapshot = fixture('partitioned-v1/backup')
  const server = createServer((_, response) => response.setHeader('last_zxid', 0).end(snapshot))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  const { closeSync, writeFileSync } = fs
  const held: [descriptor: number, data: Uint8Array][] = []
  t.mock.method(fs, 'writeFileSync', (...write: (typeof held)[number]) => void held.push(write))
  t.mock.method(fs, 'closeSync', (descriptor: number) => {
    if (held[0]?.[0] === descriptor) for (const write of held.splice(0)) writeFileSync(...write)
    closeSync(descriptor)
  })
  exposeMocks(t)
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  const request = { url, credentials: {}, timeoutMs: 60_000 } as AdminRequest
  const path = await saveBackup(join(scratch, 'saved'), request, { say() {}, warn() {} })
  assert.deepEqual(fs.readFileSync(path), snapshot)
})
