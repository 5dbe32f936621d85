import assert from 'node:assert/strict'
import { it } from 'node:test'
import {
  convert,
  partitionedEnsemble,
  serversOn,
} from '../../../data-tools/test/convert/partitioned-ensemble.ts'
import { requestFor } from '../../../data-tools/test/convert/stopped-ensemble.ts'
import { planLines } from '../../src/convert/convert-text.ts'

it('shows which history the members of each group get', () => {
  const disk = partitionedEnsemble()
  const request = requestFor('raft')
  assert.deepEqual(planLines(convert(disk, serversOn(disk), request), request).slice(-6), [
    'Group 1, with the voters 2, 3, 4: the history of server 2, up to zxid 0x100000003.',
    '  server 1 is not a member, and deletes its replica when it starts',
    '  server 3 gets that history, and keeps its own in groups/1/version-2/replaced-2',
    '  server 4 gets that history, and keeps its own in groups/1/version-2/replaced-2',
    'Group 2, with the voters 1, 2, 3: the history of server 1, up to zxid 0x0.',
    '  server 3 gets that history',
  ])
})
