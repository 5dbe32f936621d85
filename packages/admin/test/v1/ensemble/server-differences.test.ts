import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ServerEntry } from '../../../src/v1/contract/servers.ts'
import { differencesOf } from '../../../src/v1/ensemble/server-differences.ts'

function differing(directories: readonly (string | undefined)[]): string[] {
  const servers = directories.map((value, id) => {
    const settings = value ? [{ name: 'quorate.backup.dir', value, origin: 'zoo.cfg' }] : []
    return { id, profile: { settings } } as unknown as ServerEntry
  })
  return differencesOf(servers).map(({ name }) => name)
}

test('members may have their own backup directories, but one without any differs', () => {
  assert.deepEqual(differing(['/a', '/b']), [])
  assert.deepEqual(differing(['/a', undefined]), ['quorate.backup.dir'])
})
