import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { QuorateProgram } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { dist, shell } from '../install/servers/releases.ts'
import { surviveTotalLoss } from './total-loss.ts'

test('the server archive backs up to a bucket and restores from it', async (t) => {
  const tree = scratchDirectory('archive')
  t.diagnostic(await shell(`${dist} --arch ${process.arch} --format tar`, tree))
  await shell('tar -xf release/*.tar.gz --strip-components 1', tree)
  for (const file of ['sbom.cdx.json', 'THIRD-PARTY-LICENSES'])
    assert.ok(readFileSync(join(tree, file), 'utf8').includes('@aws-sdk/client-s3'), file)
  await surviveTotalLoss('zab', new QuorateProgram([join(tree, 'bin/quorate')]))
})
