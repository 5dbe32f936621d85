import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mergedListings } from '../../../src/v1/maintenance/backup-list.ts'

const backup = (path: string, fromMs: number, untilMs: number) => ({
  path,
  fromMs,
  untilMs,
  bytes: 1,
})

test('a backup that several members have is listed once, with its longest log', () => {
  const { backups } = mergedListings(
    new Map([
      [2, { backups: [backup('/b/old', 1, 9)] }],
      [1, { backups: [backup('/a/new', 10, 12), backup('/a/old', 1, 5)] }],
    ]),
  )
  assert.deepEqual(backups, [
    { ...backup('/b/old', 1, 9), serverIds: [1, 2] },
    { ...backup('/a/new', 10, 12), serverIds: [1] },
  ])
})

test('a member that fails or sends a malformed answer is named, and an empty directory is not', () => {
  const answers = [{ backups: [] }, { problem: 'It did not answer' }, { backups: [{}] }]
  assert.deepEqual(mergedListings(new Map(answers.map((it, at) => [at + 1, it]))).unlisted, [
    { serverId: 2, problem: 'It did not answer.' },
    { serverId: 3, problem: 'Its answer cannot be read.' },
  ])
})
