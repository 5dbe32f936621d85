import assert from 'node:assert/strict'
import { it } from 'node:test'
import { toolDisk, withDiskProgress } from '@quorate/data-tools/files/tool-disk'
import { startProgress } from '../../src/terminal/progress.ts'
import { fixturePath } from '../tool-run.ts'

function read(): void {
  const file = toolDisk.openForRead(fixturePath('snapshot.22.from-3.8.0.txt'))
  for (const position of [0, 1_024]) file.read(new Uint8Array(1_024), 0, 1_024, position)
  file.close()
}

it('shows the bytes that blocking work reads, only on a terminal', async () => {
  for (const isTTY of [true, false]) {
    let shown = ''
    let timeMs = 0
    const terminal = { isTTY, write: (text: string) => (shown += text) }
    await withDiskProgress(
      startProgress('Reading', { terminal, nowMs: () => (timeMs += 1_000) }),
      read,
    )
    assert.match(shown, isTTY ? /Reading: 1KB.*\r.*Reading: 2KB/ : /^$/)
  }
})
