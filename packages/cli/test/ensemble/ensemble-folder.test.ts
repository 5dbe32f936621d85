import assert from 'node:assert/strict'
import {
  appendFileSync,
  cpSync,
  existsSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { writePartitionMarker } from '@quorate/log/disk/partition-marker'
import { rethrow } from '@quorate/log/disk/steps'
import { resolveConfig } from '@quorate/config/server-config'
import { blockingConfigurationDisk } from '@quorate/server/membership-store/configuration-disk'
import { EnsembleFolder } from '../../src/ensemble/ensemble-folder.ts'
import { type EnsemblePlan, zooCfg } from '../../src/ensemble/ensemble-plan.ts'
import { planOf } from './sample-plan.ts'
import { scratchFolder } from '../scratch-folder.ts'

const scratch = scratchFolder()

function withElectionPort(plan: EnsemblePlan, electionPort: number): EnsemblePlan {
  const [first, ...others] = plan.members
  return { members: [{ ...first, electionPort }, ...others] }
}

interface MembershipChange {
  readonly version: string
  /** The server lines of these members. */
  readonly voters: RegExp
}

/** Writes the file as a server or `quorate recover` does. */
function putInForce(
  folder: EnsembleFolder,
  { version, voters }: MembershipChange,
  members: EnsemblePlan['members'],
): void {
  for (const member of members) {
    const { configuration } = folder.filesOf(member)
    const text = readFileSync(configuration, 'utf8')
    const dynamicFile = `${configuration}.dynamic.${version}`
    const servers = zooCfg(planOf(3), member, 'data').match(voters)!
    writeFileSync(dynamicFile, `${servers.join('\n')}\n`)
    const others = text.replaceAll(/^(server\.|dynamicConfigFile=).*\n/gm, '')
    writeFileSync(
      configuration,
      `${others}standaloneEnabled=false\ndynamicConfigFile=${dynamicFile}\n`,
    )
  }
}

describe('folder of an ensemble', () => {
  it('saves no plan that its data contradicts, and does not return to one', () => {
    const folder = EnsembleFolder.open(join(scratch, 'contradicted'))
    const plain = planOf(3)
    const plan = { ...plain, partitions: { patterns: '/a/*', groups: 'auto' } }
    folder.keep(plan)
    const dataDir = join(folder.path, 'server2', 'data')
    const marker = { patterns: ['/a/*'], serverId: 2 }
    writePartitionMarker(toolDisk, { dataDir, dataLogDir: dataDir }, marker, rethrow)
    assert.throws(() => folder.keep(plain), { message: /not saved.*partitions merge/ })
    folder.revert(plain)
    assert.deepEqual(folder.readPlan(), plan)
    assert.match(readFileSync(folder.filesOf(plan.members[0]).configuration, 'utf8'), /partitions=/)
    folder.close()
  })

  it('gives a new ensemble a session secret, and adds none to an existing one', () => {
    const folder = EnsembleFolder.open(join(scratch, 'secret'))
    const file = join(folder.path, 'session-secret')
    const configuredFiles = () =>
      planOf(3).members.map((member) => {
        const path = folder.filesOf(member).configuration
        const text = readFileSync(path, 'utf8')
        return resolveConfig({ file: { path, text } }).config.sessionSecretFile
      })
    folder.keep(planOf(3))
    const secret = readFileSync(file, 'utf8')
    folder.keep(planOf(3))
    assert.deepEqual(configuredFiles(), [file, file, file])
    assert.deepEqual([readFileSync(file, 'utf8'), statSync(file).mode & 0o777], [secret, 0o600])
    rmSync(file)
    folder.keep(planOf(3))
    assert.deepEqual(configuredFiles(), [undefined, undefined, undefined])
    folder.close()
  })

  it('keeps the plan and writes a configuration and an id for every member', () => {
    const path = join(scratch, 'new', 'below')
    const folder = EnsembleFolder.open(path)
    assert.equal(folder.readPlan(), undefined)
    folder.keep(planOf(3))
    assert.deepEqual(folder.readPlan(), planOf(3))
    for (const member of planOf(3).members) {
      const { directory, configuration } = folder.filesOf(member)
      assert.equal(readFileSync(join(directory, 'data', 'myid'), 'utf8'), `${member.id}\n`)
      assert.ok(readFileSync(configuration, 'utf8').includes(`dataDir=${directory}/data\n`))
    }
    folder.close()
  })

  it('leaves no empty files after a power failure: each is durable, and written when it is another one', ({
    mock,
  }) => {
    const replace = mock.method(blockingConfigurationDisk, 'replace')
    const path = join(scratch, 'durable')
    const folder = EnsembleFolder.open(path)
    folder.keep(planOf(1))
    folder.keep(planOf(1))
    assert.deepEqual(
      replace.mock.calls.map(({ arguments: [file] }) => file.slice(path.length + 1)),
      ['server1/data/myid', 'server1/zoo.cfg', 'ensemble.json'],
    )
    folder.close()
  })

  it('is locked while it is open', () => {
    const path = join(scratch, 'locked')
    const folder = EnsembleFolder.open(path)
    assert.throws(() => EnsembleFolder.open(path), {
      code: 'ENSEMBLE_FOLDER_IN_USE',
      message: new RegExp(`An ensemble is already running in ${path}.*process ${process.pid}`),
    })
    folder.close()
    EnsembleFolder.open(path).close()
  })

  it('lets untouched configurations follow the plan and the place', () => {
    const path = join(scratch, 'before')
    const folder = EnsembleFolder.open(path)
    folder.keep(planOf(3))
    folder.keep(withElectionPort(planOf(3), 5_000))
    folder.close()
    const elsewhere = join(scratch, 'elsewhere')
    renameSync(path, elsewhere)
    const moved = EnsembleFolder.open(elsewhere)
    moved.keep(moved.readPlan()!)
    const text = readFileSync(moved.filesOf(planOf(3).members[1]).configuration, 'utf8')
    assert.match(text, /^server\.1=127\.0\.0\.1:2888:5000:participant;127\.0\.0\.1:2181$/m)
    assert.ok(text.includes(`dataDir=${elsewhere}/server2/data\n`))
    moved.close()
  })

  it('leaves a changed configuration alone, and says so when it would have to change', () => {
    const folder = EnsembleFolder.open(join(scratch, 'changed'))
    folder.keep(planOf(3))
    const { configuration } = folder.filesOf(planOf(3).members[2])
    appendFileSync(configuration, 'snapCount=5\n')
    const text = readFileSync(configuration, 'utf8')
    folder.keep(planOf(3))
    assert.equal(readFileSync(configuration, 'utf8'), text)
    assert.throws(() => folder.keep(withElectionPort(planOf(3), 5_000)), {
      code: 'ENSEMBLE_CONTRADICTION',
      message: /server3\/zoo\.cfg was edited/,
    })
    assert.deepEqual(folder.readPlan(), planOf(3))
    folder.close()
  })

  it('lets no changed configuration use the data of the place that it was copied from', () => {
    const path = join(scratch, 'original')
    const folder = EnsembleFolder.open(path)
    folder.keep(planOf(1))
    appendFileSync(folder.filesOf(planOf(1).members[0]).configuration, 'snapCount=5\n')
    folder.close()
    const elsewhere = join(scratch, 'copy')
    cpSync(path, elsewhere, { recursive: true })
    const copy = EnsembleFolder.open(elsewhere)
    assert.throws(() => copy.keep(planOf(1)), {
      code: 'ENSEMBLE_CONTRADICTION',
      message: new RegExp(`copy/server1/zoo\\.cfg .* refers to ${path},`),
    })
    copy.close()
    const link = join(scratch, 'link')
    symlinkSync(path, link)
    const linked = EnsembleFolder.open(link)
    linked.keep(planOf(1))
    linked.close()
  })

  it('starts nobody whom a reconfiguration has removed, or a recovery has gone on without', () => {
    const folder = EnsembleFolder.open(join(scratch, 'reconfigured'))
    const plan = planOf(3)
    folder.keep(plan)
    assert.deepEqual(folder.withoutRemoved(plan), plan)
    putInForce(folder, { version: '100000002', voters: /^server\.[12]=.*$/gm }, plan.members)
    assert.deepEqual(folder.withoutRemoved(plan), { members: plan.members.slice(0, 2) })
    const voters = /^server\.1=.*$/gm
    putInForce(folder, { version: '3e900000000', voters }, plan.members.slice(0, 1))
    assert.deepEqual(folder.withoutRemoved(plan), { members: plan.members.slice(0, 1) })
    folder.close()
  })

  it('lets a server start that was removed, and added again while it did not run', () => {
    const folder = EnsembleFolder.open(join(scratch, 'readmitted'))
    const plan = planOf(3)
    folder.keep(plan)
    putInForce(folder, { version: '100000002', voters: /^server\.[12]=.*$/gm }, plan.members)
    const voters = /^server\..*$/gm
    putInForce(folder, { version: '200000002', voters }, plan.members.slice(0, 2))
    assert.deepEqual(folder.withoutRemoved(plan), plan)
    folder.readmit(plan)
    const { configuration } = folder.filesOf(plan.members[2])
    const file = { path: configuration, text: readFileSync(configuration, 'utf8') }
    const { found } = resolveConfig({ file }).config.ensemble!.membershipFiles
    assert.deepEqual([found.version, found.quorums.voterIds], [2 * 2 ** 32 + 2, [1, 2, 3]])
    folder.close()
  })

  it('refuses a description that it cannot read', () => {
    const path = join(scratch, 'damaged')
    const folder = EnsembleFolder.open(path)
    writeFileSync(join(path, 'ensemble.json'), '{"members": [')
    assert.throws(() => folder.readPlan(), { code: 'ENSEMBLE_FOLDER_UNUSABLE' })
    folder.close()
    assert.equal(existsSync(join(path, 'quorate.lock')), false)
  })

  it('says when the folder cannot be made', () => {
    const file = join(scratch, 'file')
    writeFileSync(file, '')
    assert.throws(() => EnsembleFolder.open(join(file, 'below')), {
      code: 'ENSEMBLE_FOLDER_UNUSABLE',
    })
  })
})
