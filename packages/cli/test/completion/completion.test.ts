import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { it } from 'node:test'
import { quorate } from '../../src/commands.ts'
import { runTool } from '../tool-run.ts'

async function suggest(line: string): Promise<string> {
  const { output } = await runTool(quorate, ['completion', '--suggest', '--', ...line.split(' ')])
  return output.replaceAll(/\t.*/g, '').trim().replaceAll('\n', ' ')
}

it('completes commands, options, their values and operands', async () => {
  for (const [line, words] of [
    ['tr', 'transfer-leader'],
    ['partitions m', 'move merge'],
    ['partitions list --no', '--no-units'],
    ['backup --server zk1 --s', '--server'],
    ['convert --to ', 'zab raft paxos'],
    ['convert --to = r', 'raft'],
    ['bench --server zk1 : 2181 p', 'pauses probe'],
    ['shell -server zk1 addW', 'addWatch'],
  ])
    assert.equal(await suggest(line), words, line)
})

it('leaves file names to the shell', async () => {
  for (const line of ['log ', 'export --output ', 'log -- --', 'shell ls --', 'nothing --'])
    assert.equal(await suggest(line), '', line)
})

it('has a bash script that passes the words on, and keeps only the suggested words', async () => {
  const { output } = await runTool(quorate, ['completion', 'bash'])
  const script = `${output}
    stub() { local IFS=,; printf '%s\\tits help\\nsecond\\n' "$*"; }
    COMP_WORDS=(stub convert --to = later) COMP_CWORD=3
    _quorate stub; echo "\${COMPREPLY[@]}"`
  assert.equal(
    execFileSync('bash', ['-c', script], { encoding: 'utf8' }),
    'completion,--suggest,--,convert,--to, second\n',
  )
})
