/** For tests that depend on state that a process fixes once, and so cannot share a process with other test files. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'

const childFlag = '--own-process'

/** Defines a test that runs `file` again in a new process. There, this function calls `run` instead. */
export async function testInOwnProcess(
  title: string,
  { file, env }: { readonly file: string; readonly env?: NodeJS.ProcessEnv },
  run: () => void | Promise<void>,
): Promise<void> {
  if (process.argv.includes(childFlag)) return run()
  void test(title, () => {
    const child = spawnSync(process.execPath, ['--conditions=source', file, childFlag], {
      env: { ...process.env, ...env, NODE_TEST_CONTEXT: undefined },
      encoding: 'utf8',
    })
    assert.equal(child.status, 0, child.stdout + child.stderr)
  })
}
