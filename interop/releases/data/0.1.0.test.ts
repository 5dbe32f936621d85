/** The data of 0.1.0 opens whole. */
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { filesIn, Fixtures } from './fixtures.ts'
import { checkFully, verifyFiles } from './full-check.ts'

const fixtures = await Fixtures.ofRelease('0.1.0')

test('a killed standalone server of 0.1.0 keeps its nodes and sessions', () =>
  checkFully(fixtures, {
    name: 'standalone',
    start: (properties) => fixtures.configured('standalone', { properties }),
  }))

test('a Zab ensemble of 0.1.0 keeps its nodes and sessions', () => {
  // In this archive, the first port belongs to the standalone server.
  const ports = [1, 4, 7].map((index) => fixtures.ports[index]!)
  const args = ['ensemble', '--data-dir', 'ensemble', '--size', '3']
  return checkFully(fixtures, {
    name: 'ensemble',
    start: (properties) => fixtures.serve(args, ports, { properties }),
  })
})

test('the logs and snapshots of 0.1.0 pass verification', () => verifyFiles(fixtures))

test('the logs of 0.1.0 give the same nodes without the snapshots', async () => {
  const folder = fixtures.path('standalone')
  rmSync(folder, { recursive: true })
  cpSync(join(fixtures.untouched, 'standalone'), folder, { recursive: true })
  for (const file of filesIn(folder, /snapshot\.[1-9a-f]/)) rmSync(file)
  const server = await fixtures.configured('standalone')
  await server.assertNodes(fixtures.expectedNodes('standalone'))
})
