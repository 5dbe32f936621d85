import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { shellSyntax } from '../../src/shell/launch-options.ts'
import { runScript, runTerminal } from '../../src/shell/line-reading.ts'
import { Shell } from '../../src/shell/shell.ts'
import { parse } from '../tool-run.ts'

const ctrlC = '\u0003'
const ctrlD = '\u0004'

let input: PassThrough
let output: PassThrough
let events: string[]
let shell: Shell

beforeEach(() => {
  process.env['QUORATE_HISTORY'] = '/dev/null'
  input = new PassThrough()
  output = Object.assign(new PassThrough(), { isTTY: true })
  output.resume()
  events = []
  const told = {
    line: (text: string) => void events.push(text),
    print: (text: string) => void events.push(text),
    notice: (text: string) => void events.push(text),
  }
  // Nothing listens on that port, so a command waits for a connection.
  shell = new Shell(parse(shellSyntax, ['-server', '127.0.0.1:1']), told, true)
})
afterEach(() => shell.close())

describe('a shell at a terminal', () => {
  for (const [name, key] of [
    ['Ctrl-C', ctrlC],
    ['Ctrl-D', ctrlD],
  ] as const) {
    it(`ends at ${name}, and tells then that its session is closed`, async () => {
      shell.start()
      const ended = runTerminal(shell, { input, output })
      input.write(`printwatches\r`)
      input.write(key)
      assert.equal(await ended, true)
      await shell.close()
      assert.match(events.join('\n'), /^printwatches is on\n\nWATCHER::\n\n.*state:Closed/)
    })
  }

  it(
    'shows its prompt again when it has said that there is no server',
    { timeout: 10_000 },
    async () => {
      const isShown = new Promise<void>((resolve) => {
        output.on('data', (text) => {
          const notice = events.at(-1)
          if (notice?.startsWith('\nConnectionLoss: No') && String(text).includes('[zk: '))
            resolve()
        })
      })
      const ended = runTerminal(shell, { input, output })
      shell.start()
      await isShown
      input.write(ctrlD)
      await ended
    },
  )

  it('leaves a command that waits at Ctrl-C', { timeout: 5_000 }, async () => {
    const ended = runTerminal(shell, { input, output })
    input.write('ls /\r')
    // The command is still running when the input after its line is read.
    setImmediate(() => input.write(ctrlC))
    assert.equal(await ended, false)
  })
})

describe('a shell that reads a script', () => {
  it('ends a command where its line ends, and not at separators within a value', async () => {
    const ended = runScript(shell, input)
    input.write('printwatches "a\u2028b"\r')
    input.write('\nprintwatches\n\nprint')
    input.end('watches off')
    await ended
    const lines = Array.from({ length: shell.history.count }, (_, i) => shell.history.at(i))
    assert.deepEqual(lines, ['printwatches "a\u2028b"', 'printwatches', 'printwatches off'])
  })
})
