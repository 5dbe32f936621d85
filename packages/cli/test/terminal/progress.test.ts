import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import { startProgress } from '../../src/terminal/progress.ts'

function setUp(label: string, { isTTY = true, columns = 80 } = {}) {
  const written: string[] = []
  const clock = { timeMs: 0 }
  const terminal = { isTTY, columns, write: (text: string) => written.push(text) }
  const progress = startProgress(label, { terminal, nowMs: () => clock.timeMs })
  const lines = () => written.map((text) => stripVTControlCharacters(text).replace('\r', ''))
  return { progress, clock, written, lines }
}

describe('the progress line', () => {
  it('writes nothing unless the output is a terminal', () => {
    const { progress, clock, written } = setUp('Deleting', { isTTY: false })
    clock.timeMs = 5_000
    progress.update({ done: 1 })
    progress.end()
    assert.deepEqual(written, [])
  })

  it('writes nothing for a short operation', () => {
    const { progress, clock, written } = setUp('Deleting')
    clock.timeMs = 200
    progress.update({ done: 1 })
    progress.end()
    assert.deepEqual(written, [])
  })

  it('is redrawn at most ten times a second from a synchronous loop', () => {
    const { progress, clock, written } = setUp('Deleting')
    for (; clock.timeMs < 1_250; clock.timeMs++) progress.update({ done: clock.timeMs })
    assert.equal(written.length, 10)
  })

  it('shows counts, sizes and percentages', () => {
    const { progress, clock, lines } = setUp('Reading')
    for (const state of [
      { done: 1_234_567, unit: 'nodes' },
      { done: 5, total: 20, unit: 'seeds' },
      { done: 2 ** 29, total: 2 ** 31, unit: 'bytes' },
    ]) {
      clock.timeMs += 1_000
      progress.update(state)
    }
    assert.deepEqual(lines(), [
      'Reading: 1,234,567 nodes, 1 s',
      'Reading: 5 of 20 seeds (25%), 2 s',
      'Reading: 512MB of 2GB (25%), 3 s',
    ])
  })

  it('erases itself at the end and stays erased', () => {
    const { progress, clock, written } = setUp('Deleting')
    clock.timeMs = 1_000
    progress.update({ done: 1 })
    progress.end()
    clock.timeMs = 2_000
    progress.update({ done: 2 })
    assert.deepEqual(written.slice(1), ['\r\u001B[K'])
  })

  it('removes control characters from the label and shortens it to fit', () => {
    const { progress, clock, lines } = setUp(`/a\n\u001B[2J${'b'.repeat(99)}`, { columns: 20 })
    clock.timeMs = 1_000
    progress.update({ done: 1 })
    assert.deepEqual(lines(), ['/a?bbbbb...: 1, 1 s'])
  })
})
