/** The first 30 default seeds with backups detect the mutants of backups and restores. */
import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { backupMutants } from './definitions/backups.ts'
import { Controls, search } from './seed-search.ts'

const backupCheckers = ['restored-states', 'restored-tokens', 'kept-backups']
const controls = new Controls()
after(() => controls.end())

describe('default seeds with backups detect', { concurrency: 2 }, () => {
  for (const mutant of backupMutants) {
    test(mutant.name, async () => {
      const { found } = await search(mutant, controls, { seedCount: 30, wallMsMax: 600_000 })
      assert.ok(backupCheckers.includes(found?.checker ?? ''), found?.message)
    })
  }
})
