import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { defineCommand } from '../../src/arguments/command.ts'
import { defineSyntax } from '../../src/arguments/syntax.ts'
import { quorate } from '../../src/commands.ts'
import { failureText } from '../../src/terminal/file-error.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()

/** Node's error for a path that leads through a file. */
function wrongType(): Error {
  try {
    readFileSync(join(import.meta.filename, 'below'))
  } catch (error) {
    return error as Error
  }
  return assert.fail('a file has no children')
}

const failure = (message: string, cause?: Error): Error =>
  Object.assign(new Error(message, { cause }), { code: 'SAMPLE_FAILED' })

it('rewords an indirect cause, and keeps the code of the failure', () => {
  const cause = wrongType()
  assert.match(
    failureText(failure(`Cannot read: ${cause.message}.`, new Error('inner', { cause }))),
    /^Cannot read: \S+below has a file where a directory is expected\. Check the path\. \(SAMPLE_FAILED\)$/,
  )
})

it('adds no remedy to a message that has one', () => {
  const cause = wrongType()
  const text = failureText(failure(`Cannot read: ${cause.message}. Check --file.`, cause))
  assert.match(text, /is expected\. Check --file\. \(SAMPLE_FAILED\)$/)
})

it('does not reword text that only looks like a file system error', () => {
  const message = 'Cannot export /a ENOENT: it is ephemeral.'
  assert.equal(failureText(failure(message)), `${message} (SAMPLE_FAILED)`)
})

it('reports a file error that the command does not handle', async () => {
  const empty = { usage: [], description: '', options: {}, examples: [], exitCodes: {} }
  const syntax = defineSyntax({ name: 'sample', ...empty, parse: () => join(scratch, "it's", 'b') })
  const command = defineCommand(syntax, (path) => Promise.resolve(readFileSync(path).length))
  const { code, notices } = await runTool(command, [])
  const notice = `quorate sample: The directory ${scratch}/it's does not exist. Check the path. (FILE_NOT_FOUND)`
  assert.deepEqual([code, notices], [1, [notice]])
})

it('names the path and a code in every command that is given an unusable file', async () => {
  const file = join(scratch, 'file')
  writeFileSync(file, '')
  const commands = ['import %', 'snapshot %', 'server % --check', 'leave %', 'export / --tls-ca %']
  for (const path of [scratch, join(scratch, 'missing'), join(file, 'below')])
    for (const line of commands) {
      const args = line.split(' ').map((word) => (word === '%' ? path : word))
      const text = (await runTool(quorate, args)).notices.join()
      assert.ok(text.includes(path), text)
      assert.match(text, /^(?!.*\bE[A-Z]{4,6}\b).* \([A-Z]+_[A-Z_]+\)$/)
    }
})

it('gives a plain reason for a secret file that cannot be read', async () => {
  const missing = await runTool(quorate, ['leave', '--secret-file', join(scratch, 'no-secret')])
  assert.match(missing.notices.join('\n'), /no-secret: it does not exist\. Create one with/)
})
