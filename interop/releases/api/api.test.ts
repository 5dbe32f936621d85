/** A program written against a release works with this build. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { runProgram } from '../../../harness/run-program.ts'
import { versions } from '../release-table.ts'
import { parserProblems, readSurface } from './read-surface.ts'
import { addedBy, linesOf, releasedSurface, subtract } from './surface.ts'
import { createUserProject, typeErrors } from './user-project.ts'

const released = releasedSurface()
const project = await createUserProject()
const found = await readSurface(project, {
  entries: Object.keys(released.exports),
  commands: Object.keys(released.commands),
  commandRoutes: Object.keys(released.routes).filter((route) => route.includes(' /commands/')),
})

describe('the released API', { concurrency: true }, () => {
  for (const version of versions)
    test(`every name that ${version} added is still offered`, () => {
      // The next two tests cover these parts.
      const names = { ...addedBy(version), types: {}, switches: {} }
      assert.deepEqual(linesOf(subtract(names, found)), [])
    })

  test('every released type can be imported', async () => {
    assert.equal(await typeErrors(project, released.types), '')
  })

  test('every command parses its released flags', async () => {
    assert.deepEqual(await parserProblems(project, released), [])
  })

  test("a user's program for 0.1.0 passes", async () => {
    const { status, output, errors } = await runProgram({
      command: process.execPath,
      args: ['--test-reporter=tap', join(import.meta.dirname, 'first-program/main.ts')],
      directory: project,
      // With this variable, the program would report to this test runner, in binary.
      environment: { NODE_TEST_CONTEXT: undefined },
      timeoutMs: 300_000,
    })
    assert.equal(status, 0, output + errors)
    assert.match(output, /^# pass 16$/m)
  })
})
