/** zkCli, kazoo and Quorate's client log in to a Quorate ensemble with DIGEST-MD5. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { type Acl, Perms, ZooKeeper } from '@quorate/client'
import { Ensemble } from '../../harness/ensemble.ts'
import { runPython, runZkCli } from '../../harness/foreign-programs.ts'
import { scratchDirectory } from '../../harness/scratch.ts'

const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
const jaas = String.raw`Server { ${module}
  user_bob="secret" user_admin="root" user_jürgen="pä\"ss"; };
Client { ${module} username="jürgen" password="pä\"ss"; };
Wrong { ${module} username="bob" password="guess"; };
`
const kazooProgram = `
import sys
from kazoo.client import KazooClient
zk = KazooClient(sys.argv[1], sasl_options={'mechanism': 'DIGEST-MD5', 'username': 'bob', 'password': 'secret'})
zk.start(30)
print(zk.get('/kazoo')[0].decode())
zk.stop()
`
const only = (id: string): readonly Acl[] => [{ perms: Perms.all, id: { scheme: 'sasl', id } }]

describe('DIGEST-MD5 with an ensemble that requires SASL', { timeout: 240_000 }, () => {
  const jaasFile = join(scratchDirectory('digest'), 'jaas.conf')
  let ensemble: Ensemble

  before(async () => {
    writeFileSync(jaasFile, jaas)
    ensemble = await Ensemble.start({
      voters: ['quorate', 'quorate', 'quorate'],
      observers: ['quorate'],
      configuration: ['sessionRequireClientSASLAuth=true', 'superUser=admin'],
      properties: { 'java.security.auth.login.config': jaasFile },
    })
  })
  after(() => ensemble.dispose())

  function client(id: number, username: string, password: string): ZooKeeper {
    return new ZooKeeper(ensemble.member(id).address, { sasl: { username, password } })
  }

  async function zkCli(section: string, ...command: string[]): Promise<string> {
    const properties = {
      'file.encoding': 'UTF-8',
      'java.security.auth.login.config': jaasFile,
      'zookeeper.sasl.clientconfig': section,
    }
    const args = ['-server', ensemble.member(1).address, ...command]
    const { output, errors } = await runZkCli(args, { properties })
    return output + errors
  }

  test('the leader, a follower and an observer enforce sasl ACLs', async () => {
    for (const { id } of ensemble.members) {
      await using bob = client(id, 'bob', 'secret')
      await using other = client(id, 'jürgen', 'pä"ss')
      await using admin = client(id, 'admin', 'root')
      const path = `/bob-${id}`
      await bob.create(path, 'a', { acl: [{ perms: Perms.all, id: { scheme: 'auth', id: '' } }] })
      assert.deepEqual((await bob.getAcl(path)).acl, only('bob'))
      await bob.set(path, 'b')
      await assert.rejects(other.get(path), { code: 'NoAuth' })
      await assert.rejects(other.set(path, 'c'), { code: 'NoAuth' })
      await admin.set(path, 'd')
    }
  })

  test('a wrong password, an unknown user and a client without SASL are refused', async () => {
    for (const username of ['bob', 'nobody']) {
      await using zk = client(1, username, 'guess')
      await assert.rejects(zk.get('/'), { code: 'AuthFailed' })
    }
    await using plain = new ZooKeeper(ensemble.member(1).address)
    await assert.rejects(plain.get('/'), { code: 'SessionClosedRequireSaslAuth' })
    await ensemble.member(1).program.awaitOutput(/SASL authentication failed/)
    assert.doesNotMatch(ensemble.member(1).log(), /guess|secret/)
  })

  test('zkCli logs in with the right password only', async () => {
    await using zk = client(1, 'admin', 'root')
    await zk.create('/zkcli', 'private data', { acl: only('jürgen') })
    assert.match(await zkCli('Client', 'get', '/zkcli'), /^private data$/m)
    const refused = await zkCli('Wrong', 'get', '/zkcli')
    assert.match(refused, /AuthFailed|failed to authenticate|ConnectionLoss/)
    assert.doesNotMatch(refused, /private data/)
  })

  test('kazoo logs in', async () => {
    await using zk = client(4, 'bob', 'secret')
    await zk.create('/kazoo', 'private data', { acl: only('bob') })
    const args = ['-c', kazooProgram, ensemble.member(4).address]
    const { output, errors } = await runPython(args)
    assert.equal(output, 'private data\n', errors)
  })
})
