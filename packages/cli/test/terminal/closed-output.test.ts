// Runs in a process of its own, because commands in other tests add error listeners to the standard streams.
import assert from 'node:assert/strict'
import { constants } from 'node:os'
import { it } from 'node:test'
import { ignoreClosedOutput } from '../../src/terminal/closed-output.ts'

function failWrite(errno: number): boolean {
  return process.stderr.emit('error', Object.assign(new Error('write'), { code: 'UNKNOWN', errno }))
}

it('an exceeded disk quota is recognized by its number, and other errors are not ignored', () => {
  ignoreClosedOutput('EDQUOT')
  assert.equal(failWrite(-constants.errno.EDQUOT), true)
  assert.throws(() => failWrite(-constants.errno.EBADF), /write/)
})
