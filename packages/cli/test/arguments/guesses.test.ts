import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { it } from 'node:test'
import { allSyntaxes } from '../../../../scripts/generate-command-line.ts'
import { commandHint, guesses, optionByGuess } from '../../src/arguments/guesses.ts'
import { quorate } from '../../src/commands.ts'
import { commandsByName } from '../../src/shell/command-table.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { parse, runTool } from '../tool-run.ts'

const scratch = scratchFolder()
const rootNames = allSyntaxes.map(({ name }) => name.split(' ')[0])
const shellNames = [...commandsByName.keys()]
const syntaxOf = (name: string) => allSyntaxes.find((one) => one.name === name)!

it('a guess names the right command, and fails without repeating its arguments', async () => {
  for (const [line, hint] of [
    ['put /a hunter2', '"quorate set --create PATH VALUE"'],
    ['rm /a', '"quorate delete PATH"'],
    ['remove /a', '"quorate delete PATH"'],
    ['member list', '"quorate status"'],
    ['member remove 3', '"quorate leave --id ID"'],
    ['leader', '"quorate status"'],
    ['getacl /a', '"quorate shell getAcl"'],
    ['snapshot save a.db --endpoints a', '"quorate backup FILE"'],
    ['server stop', '"systemctl stop quorate"'],
    ['users delete app', '"quorate users remove NAME"'],
    ['get / --endpoints=hunter2', 'Did you mean --server?'],
    ['delte /a', 'Did you mean delete?'],
  ]) {
    const { code, notices } = await runTool(quorate, line.split(' '))
    assert.ok(code === 2 && notices[0].includes(hint) && !/hunter2/.test(notices[0]), notices[0])
  }
})

it('ls -R is recursive, and a file may have the name of a guess', (t) => {
  assert.deepEqual(parse(syntaxOf('ls'), ['-R', '/']), parse(syntaxOf('ls'), ['-r', '/']))
  const directory = process.cwd()
  t.after(() => process.chdir(directory))
  process.chdir(scratch)
  writeFileSync('save', '')
  assert.partialDeepStrictEqual(parse(syntaxOf('snapshot'), ['save']), { files: ['save'] })
})

it('an unrelated word never leads to a destructive command or option', () => {
  for (const word of 'leaders lease learn remote cover discover report resolve store train sudo select net'.split(
    ' ',
  )) {
    const hints = [commandHint('', [word], rootNames), commandHint('shell', [word], shellNames)]
    assert.doesNotMatch(hints.join(), /leave|recover|restore|convert|import|drain|undo|del|set/)
  }
  assert.throws(() => parse(syntaxOf('history'), ['--force']), {
    message: 'Unknown option --force.',
  })
})

it('every command and option in a hint exists', () => {
  for (const [, commandLine, inShell] of guesses) {
    const shellLines = inShell?.split('|') ?? []
    for (const [, line] of commandLine.matchAll(/(?:^|\|)quorate ([^|]+)/g)) {
      if (rootNames.includes(line)) continue
      const syntax = allSyntaxes.find(({ name }) => `${line} `.startsWith(`${name} `))
      assert.ok(syntax, line)
      for (const [, flag] of line.matchAll(/ --(\S+)/g)) assert.ok(flag in syntax.options, line)
      const [, operand] = /^ ([a-z]\w+)/.exec(line.slice(syntax.name.length)) ?? []
      assert.ok(operand === undefined || syntax.operandChoices?.includes(operand), line)
    }
    for (const [name, flag = ''] of shellLines.map((line) => line.split(' ')))
      assert.ok(commandsByName.get(name)?.usage.includes(flag.startsWith('-') ? flag : ''), name)
  }
  for (const flag of optionByGuess.values()) assert.ok(flag in syntaxOf('ls').options, flag)
})

it('the shell and the command line each explain the commands of the other', () => {
  for (const name of shellNames.filter((one) => ![...rootNames, 'help', 'version'].includes(one)))
    assert.ok(commandHint('', [name], []), name)
  for (const name of rootNames.filter((one) => ![...shellNames, 'shell'].includes(one)))
    assert.ok(commandHint('shell', [name], []), name)
})

it('every timeout takes a unit, and a bare number means what the help says', () => {
  const inSeconds = ['leave --timeout', 'bench --timeout', 'bench --seconds', 'bench --warm-up']
  for (const { name, options } of allSyntaxes)
    for (const [option, { value, help, read }] of Object.entries(options)) {
      const flag = `${name} --${option}`
      if (/timeout|^wait$|interval|duration/.test(option)) assert.equal(value, 'DURATION', flag)
      if (value !== 'DURATION') continue
      const usual = option === 'minutes' ? ['m', 'minutes'] : ['ms', 'milliseconds']
      const [unit, word] = inSeconds.includes(flag) ? ['s', 'seconds'] : usual
      assert.equal(read!('1m', flag), read!('60000ms', flag))
      if (option === 'timeout' || help.includes('bare number')) {
        assert.ok(help.includes(`a bare number means ${word}`), flag)
        assert.equal(read!('1500', flag), read!(`1500${unit}`, flag))
      } else assert.throws(() => read!('1500', flag), /with the unit/)
    }
})
