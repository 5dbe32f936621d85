import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { defineCommand } from '../../src/arguments/command.ts'
import { defineSyntax } from '../../src/arguments/syntax.ts'
import { quorate } from '../../src/commands.ts'
import { explainFileError } from '../../src/terminal/file-error.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()

it('keeps the code and the remedy of the message that it rewords', () => {
  for (const [text, expected] of [
    [
      "Cannot write /a: EACCES: permission denied, open '/a'. (OUTPUT_UNWRITABLE)",
      /^Cannot write \/a: this user has no permission for it\. Check the owner.* \(OUTPUT_UNWRITABLE\)$/,
    ],
    [
      'The file cannot be read (EACCES). Check the path.',
      /^The file cannot be read \(this user has no permission for it\)\. Check the path\. \(FILE_ACCESS_DENIED\)$/,
    ],
    ['Cannot export /ENOENT: it is ephemeral.', /^Cannot export \/ENOENT: it is ephemeral\.$/],
  ] as const)
    assert.match(explainFileError(text), expected)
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
