import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { LogPage } from '@quorate/replica/persistence/log-page'
import { BackupSource, type SourceParts } from '../src/schedule/backup-source.ts'
import { environment } from './test-environment.ts'

it('repeats a read that the end of a term has dropped', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const reads: ((page: LogPage) => void)[] = []
  const readLog = (_after: unknown, done: (typeof reads)[number]): void => void reads.push(done)
  const driver = { enter: (work: () => void) => work(), replica: { inspection: { readLog } } }
  const source = new BackupSource({ driver, environment } as unknown as SourceParts, () => false)
  const reading = source.readLog(0, { zxid: 1 })
  await setImmediate()
  t.mock.timers.tick(500)
  reads[1]({ head: { type: 'gap' }, records: new Uint8Array(0) })
  assert.equal((await reading).head.type, 'gap')
})
