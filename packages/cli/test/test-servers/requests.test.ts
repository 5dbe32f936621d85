/** `interop/testkit/fixtures.test.ts` covers the process, with JUnit and pytest. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'
import { Requests } from '../../src/test-servers/requests.ts'

const requests = new Requests()

/** @throws Error with the message of an error reply */
async function ask(line: string): Promise<string> {
  const reply = await requests.replyTo(`7 ${line}`.replaceAll(' ', '\t'))
  const [, status, result] = /^7\t(ok|error)\t([^\t\n]*)$/.exec(reply)!
  if (status === 'error') throw new Error(result)
  return result
}

function portOf(connectString: string, id: number): number {
  return Number(connectString.split(',')[id - 1].split(':')[1])
}

it('keeps a killed member down until it is started, with its data', async (t) => {
  const servers = await ask('open three 3 --consensus raft --set maxClientCnxns=9')
  t.after(() => ask('close three'))
  await using zk = new ZooKeeper(servers)
  await zk.create('/kept', 'value')
  const leader = Number(await ask('leader three'))

  await ask(`kill three ${leader}`)
  assert.equal(await fourLetterWord(portOf(servers, leader), 'ruok'), '')
  assert.notEqual(Number(await ask('leader three')), leader)
  await ask(`start three ${leader}`)

  assert.match(await fourLetterWord(portOf(servers, leader), 'conf'), /maxClientCnxns=9/)
  await using reader = new ZooKeeper(servers.split(',')[leader - 1])
  assert.equal(await reader.get('/kept'), 'value')
})

it('expires a session that is given as a signed number', async (t) => {
  const server = await ask('open one 1')
  t.after(() => ask('close one'))
  await using owner = new ZooKeeper(server)
  await using witness = new ZooKeeper(server)
  await owner.create('/member', '', { ephemeral: true })
  await ask(`expire one ${BigInt.asIntN(64, owner.sessionId!)}`)
  assert.equal(await witness.exists('/member'), null)
})

it('answers each invalid request with an error, and continues', async (t) => {
  await ask('open used 1')
  t.after(() => ask('close used'))
  for (const [line, message] of [
    ['', /Unknown command/],
    ['open used 1', /open already/],
    ['open a many', /Invalid size "many"/],
    ['open a 0', /at least 2 voters/],
    ['open a 1 --tls', /Unknown option '--tls'/],
    ['open a 1 --set tickTime', /Use KEY=VALUE/],
    ['open a 1 --set tikTime=5', /tikTime/],
    ['leader a', /"a" are not open/],
    ['kill used 2', /from 1 to 1/],
    ['expire used me', /Invalid session/],
  ] as const)
    await assert.rejects(ask(line), message)
  assert.equal(await ask('leader used'), '1')
})
