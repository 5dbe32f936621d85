import assert from 'node:assert/strict'
import { it } from 'node:test'
import { runCommand } from './command-run.ts'

for (const [name, flag] of [
  ['log', '--help'],
  ['snapshot', '-h'],
])
  it(`quorate ${name} ${flag} prints the usage`, async () => {
    const { code, stdout } = await runCommand([name, flag])
    assert.equal(code, 0)
    assert.ok(stdout.startsWith(`Usage: quorate ${name} `))
  })

it('takes -h after -- as a file name', async () => {
  const { code, stderr } = await runCommand(['log', '--', '-h'])
  assert.notEqual(code, 0)
  assert.match(stderr, /-h/)
})
