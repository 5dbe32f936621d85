/** The Java and Python programs of Getting started, as they stand on the page. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { classPath, javaCommand, runPython } from '../../harness/foreign-programs.ts'
import { tryCreate } from '../../harness/node-calls.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { runProgram } from '../../harness/run-program.ts'
import { codeBlocksOf, documentedAddress } from '../../scripts/code-blocks.ts'

test('the Java and Python examples print the greeting', { timeout: 180_000 }, async (t) => {
  const server = await startQuorate()
  t.after(() => server.dispose())
  assert.ok(await tryCreate(server, '/greeting', 'hello'))
  const save = (language: string, name: string): string => {
    const { text } = codeBlocksOf('docs/getting-started.md').find(({ kind }) => kind === language)!
    const file = join(server.directory, name)
    writeFileSync(file, text.replaceAll(documentedAddress, server.address))
    return file
  }

  const python = await runPython([save('python', 'hello.py')])
  assert.equal(python.output, 'hello\n', python.errors)

  const args = ['-cp', classPath(['slf4j-nop', 'zookeeper']), save('java', 'Hello.java')]
  const java = await runProgram({ ...javaCommand(args), timeoutMs: 90_000 })
  assert.equal(java.output, 'hello\n', java.errors)
})
