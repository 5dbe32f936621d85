import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { LayoutTrace } from '../../src/convert/layout-trace.ts'
import { toolDisk } from '../../src/files/tool-disk.ts'
import { surveyTransactions } from '../../src/history/ledger-survey.ts'

const root = fileURLToPath(
  new URL('../../../server/test/partitions/fixtures/format-3', import.meta.url),
)

it('finds the layout and the groups in the snapshot of a root group', () => {
  const trace = new LayoutTrace()
  surveyTransactions(toolDisk, { dataDir: `${root}/data`, dataLogDir: `${root}/no-log` }, trace)
  assert.deepEqual(trace.foundedGroups, [1, 2])
  assert.equal(trace.layoutId, Number(readFileSync(`${root}/data/groups/1/layout`, 'utf8')))
})
