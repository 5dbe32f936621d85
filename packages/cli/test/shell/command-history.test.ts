import assert from 'node:assert/strict'
import { it } from 'node:test'
import { CommandHistory } from '../../src/shell/command-history.ts'

it('drops the oldest lines when it is full, and keeps the numbers of the others', () => {
  const history = new CommandHistory(12)
  for (const line of ['ls /a', 'ls /b', 'redo 1']) history.add(line)
  history.replaceLast('ls /b')
  assert.equal(history.count, 3)
  assert.deepEqual(
    [0, 1, 2].map((index) => history.at(index)),
    [undefined, 'ls /b', 'ls /b'],
  )
})
