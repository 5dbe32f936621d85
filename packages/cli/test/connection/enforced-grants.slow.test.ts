/** The commands and the servers' agents, while grants are enforced. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, it } from 'node:test'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { startEnsemble } from '@quorate/testkit'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { until } from '../../../../harness/wait.ts'
import { storeRules, verifier } from '../../../admin/test/access/stored-rules.ts'
import { quorate } from '../../src/commands.ts'
import { readWantedObservers } from '../../src/ensemble/autoscale/wanted-observers.ts'
import { runCommand } from '../command-run.ts'
import { runTool } from '../tool-run.ts'

const directory = scratchDirectory('enforced-grants')
const passwordFile = join(directory, 'password')
const exportFile = join(directory, 'export.json')
writeFileSync(passwordFile, 'pw', { mode: 0o600 })
const ensemble = await startEnsemble(3, {
  admin: true,
  settings: {
    'DigestAuthenticationProvider.superDigest': digestId('admin:pw'),
    '4lw.commands.whitelist': 'srvr',
    reconfigEnabled: 'true',
    'quorate.autopilot': 'true',
    'quorate.autoscale.observers': '1..2',
    'quorate.partitions': '/apps/*',
    'quorate.partitions.groups': 2,
  },
})
after(() => ensemble.close())
const [member] = ensemble.members
const zk = await member.client()
await zk.addAuth('digest', 'admin:pw')
await storeRules(zk, ['app'], {
  grants: [{ subject: 'user:app', path: '/apps/a', allow: 'write' }],
})

function argumentsOf(user: string | undefined, line: string): string[] {
  const words = line.split(' ')
  const login =
    user === undefined ? [] : ['--digest-user', user, '--digest-password-file', passwordFile]
  return words.toSpliced(
    words[0] === 'partitions' ? 2 : 1,
    0,
    '--server',
    member.connectString,
    ...login,
  )
}

for (const [user, line] of [
  ['app', 'create /apps/a/b x -p'],
  ['app', 'ls /apps/a -r'],
  ['app', 'du /apps/a'],
  ['app', 'history /apps/a/b'],
  ['app', `export /apps/a --output ${exportFile}`],
  ['app', 'delete /apps/a -r'],
  ['app', `import ${exportFile}`],
  ['app', 'top --once'],
  ['admin', 'export /'],
  ['admin', 'du /'],
  ['admin', 'ls / -r'],
  ['admin', 'limits'],
  ['admin', 'partitions list'],
  ['admin', 'partitions move /apps/a 2'],
  ['admin', `backup ${join(directory, 'backup')}`],
])
  it(`${user} can run ${line.replace(directory, '')}`, async () => {
    const { code, output, notices } = await runTool(quorate, argumentsOf(user, line))
    assert.equal(code, 0, notices.join())
    assert.ok(!output.includes(verifier))
  })

for (const [user, line] of [
  ['app', 'lock /apps/a/locks/one -- true'],
  ['app', 'shell get /apps/a/b'],
  ['admin', 'shell ls -R /'],
])
  it(`${user} can run ${line}`, async () => {
    const { code, stderr } = await runCommand(argumentsOf(user, line))
    assert.equal(code, 0, stderr)
  })

it('status finds all members without a login', async () => {
  const { output } = await runTool(quorate, argumentsOf(undefined, 'status'))
  for (const { port } of ensemble.members) assert.ok(output.includes(`:${port}`), output)
})

it('the local autoscaler reads the wanted observers without a login', () =>
  until(async () => (await readWantedObservers([member.port], undefined))?.count === 1))
