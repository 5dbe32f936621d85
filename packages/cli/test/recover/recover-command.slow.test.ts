/** `quorate recover` on the disks of real servers that were stopped. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:net'
import { basename, join } from 'node:path'
import { before, describe, it } from 'node:test'
import type { ZooKeeper } from '@quorate/client'
import { blockingConfigurationDisk } from '@quorate/server/membership-store/configuration-disk'
import { run } from '../../src/recover/recover-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { DiskEnsemble, participants, useEnsembles } from '../disk-ensemble.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()
const createEnsemble = useEnsembles(scratch)

const recover = (...args: readonly string[]) => runTool(run, args)
const create = (path: string) => (zk: ZooKeeper) => zk.create(path, path)
const three = participants(3)
const five = participants(5)

interface Plan {
  readonly needsRecovery: boolean
  readonly startFrom: number
  readonly lastZxid: string
  readonly lastCommonZxid: string
  readonly newEpoch: number
  readonly finishesEarlierCommit: boolean
  readonly newMembership: { readonly version: string; readonly voters: readonly number[] }
  readonly lost: readonly { readonly serverId: number }[]
  readonly survivors: readonly Readonly<Record<string, unknown>>[]
  readonly notOnAllSurvivors: readonly {
    readonly serverId: number
    readonly listed: readonly { readonly type: string; readonly paths: readonly string[] }[]
  }[]
}

async function planOf(...args: readonly string[]): Promise<Plan> {
  const { output } = await recover('--plan', '--json', ...args)
  return JSON.parse(output) as Plan
}

/** Server 2 misses /b, and 1 and 2 both miss /c, which was acknowledged by 3, 4 and 5. All are stopped. */
async function withLaggards(name: string, settings: string): Promise<DiskEnsemble> {
  const ensemble = await createEnsemble(name, five, settings)
  await ensemble.start(...ensemble.ids)
  await ensemble.through(1, create('/a'))
  // The write must have reached both servers, as a new connection shows.
  await ensemble.through(2, (zk) => zk.sync('/a'))
  await ensemble.stop(2)
  await ensemble.through(1, create('/b'))
  await ensemble.stop(1)
  await ensemble.through(3, create('/c'))
  await ensemble.stopAll()
  return ensemble
}

describe('quorate recover', () => {
  it('lets two of five continue with what they had, and a lost one that comes back follows them', async () => {
    const ensemble = await withLaggards('five', 'reconfigEnabled=true')
    ensemble.destroy(3)
    ensemble.destroy(4)
    const survivors = [ensemble.configuration(1), ensemble.configuration(2)]

    const plan = await planOf(...survivors)
    assert.deepEqual([plan.needsRecovery, plan.startFrom], [true, 1])
    assert.deepEqual(
      plan.lost.map(({ serverId }) => serverId),
      [3, 4, 5],
    )
    assert.deepEqual(plan.newMembership.voters, [1, 2])
    assert.equal(
      plan.lastCommonZxid,
      plan.survivors.find(({ serverId }) => serverId === 2)?.['lastZxid'],
    )
    const { output } = await recover('--plan', ...survivors)
    assert.ok(output.includes(`that all survivors have is ${plan.lastCommonZxid}.`))
    const [lone] = plan.notOnAllSurvivors
    assert.equal(lone?.serverId, 1)
    assert.ok(
      lone?.listed.some(({ type, paths }) => type.startsWith('create') && paths[0] === '/b'),
    )
    assert.ok(lone?.listed.every(({ paths }) => !paths.includes('/a')))

    const { code, notices } = await recover('--commit', '--yes', ...survivors)
    assert.deepEqual([code, notices], [0, []])
    for (const id of [1, 2]) assert.equal(ensemble.epoch(id, 'acceptedEpoch'), plan.newEpoch)
    assert.equal(ensemble.epoch(1, 'currentEpoch'), plan.newEpoch)
    assert.ok(ensemble.epoch(2, 'currentEpoch') < plan.newEpoch)

    await ensemble.start(1, 2)
    for (const id of [2, 1]) {
      await ensemble.through(id, async (zk) => {
        assert.equal(await zk.get('/a'), '/a')
        assert.equal(await zk.get('/b'), '/b')
        assert.equal(await zk.exists('/c'), null)
        assert.ok((await zk.exists('/a'))!.czxid <= Number(plan.lastCommonZxid))
        assert.ok((await zk.exists('/b'))!.czxid > Number(plan.lastCommonZxid))
      })
    }
    assert.deepEqual(await Promise.all([ensemble.mode(1), ensemble.mode(2)]), [
      'leader',
      'follower',
    ])
    await ensemble.through(2, create('/d'))

    await ensemble.start(5)
    await ensemble.through(5, async (zk) => {
      await zk.sync('/')
      assert.equal(await zk.exists('/c'), null)
      assert.equal(await zk.get('/d'), '/d')
    })
    assert.deepEqual([await ensemble.mode(5), await ensemble.mode(1)], ['follower', 'leader'])
    // The server has stored that it is no longer a voter.
    assert.match(readFileSync(ensemble.configuration(5), 'utf8'), /dynamicConfigFile=.*3e9/)
  })

  it('keeps lost servers from leading when all of them come back while the survivors run', async () => {
    const ensemble = await withLaggards('back', 'reconfigEnabled=true')
    const survivors = [ensemble.configuration(1), ensemble.configuration(2)]
    assert.equal((await recover('--commit', '--yes', ...survivors)).code, 0)
    await ensemble.start(1, 2)
    await ensemble.through(1, create('/d'))
    await Promise.all([3, 4, 5].map((id) => ensemble.start(id)))
    for (const id of [3, 4, 5]) {
      await ensemble.through(id, async (zk) => {
        await zk.sync('/')
        assert.deepEqual((await zk.children('/')).toSorted(), ['a', 'b', 'd', 'zookeeper'])
      })
      assert.equal(await ensemble.mode(id), 'follower')
    }
  })

  it('leaves an ensemble that lost servers can be given votes in again', async () => {
    const ensemble = await withLaggards('again', 'reconfigEnabled=true\nskipACL=yes')
    const survivors = [ensemble.configuration(1), ensemble.configuration(2)]
    assert.equal((await recover('--commit', '--yes', ...survivors)).code, 0)
    await ensemble.start(1, 2, 5)
    await ensemble.through(5, create('/d'))
    const joining = `${ensemble.serverLine(5)};127.0.0.1:${ensemble.port(5)}`
    const { config } = await ensemble.through(1, (zk) => zk.reconfig({ joining }))
    assert.match(config, /^server\.1=.*\nserver\.2=.*\nserver\.5=.*participant.*\nversion=3ea/)
    await ensemble.stop(2)
    await ensemble.through(1, create('/e'))
    await ensemble.through(5, async (zk) => {
      await zk.sync('/')
      assert.deepEqual((await zk.children('/')).toSorted(), ['a', 'b', 'd', 'e', 'zookeeper'])
    })
  })

  it('lets survivors continue whose configuration is never rewritten otherwise', async () => {
    const ensemble = await withLaggards('static', '')
    const survivors = [ensemble.configuration(1), ensemble.configuration(2)]
    const { output } = await recover('--plan', ...survivors)
    assert.match(output, /they do NOT adopt the new configuration/)
    assert.match(output, /quorate recover --commit --yes .*zoo\.cfg .*zoo\.cfg\n$/)
    assert.equal((await recover('--commit', '--yes', ...survivors)).code, 0)
    await ensemble.start(1, 2)
    await ensemble.through(2, async (zk) => {
      await zk.sync('/')
      assert.deepEqual((await zk.children('/')).toSorted(), ['a', 'b', 'zookeeper'])
    })
  })

  it('gives a lost server that comes back no say, without reconfigEnabled', async () => {
    const ensemble = await withLaggards('stale', '')
    const survivors = [ensemble.configuration(1), ensemble.configuration(2)]
    const epochs = () => [1, 2, 5].map((id) => ensemble.epoch(id, 'acceptedEpoch'))
    const modes = () => Promise.all([1, 2, 5].map((id) => ensemble.mode(id)))
    const configuration = readFileSync(ensemble.configuration(5), 'utf8')
    assert.equal((await recover('--commit', '--yes', ...survivors)).code, 0)

    // It has the highest zxid and id, and would make a majority of three with either survivor.
    const committed = epochs()
    for (const id of [1, 2]) {
      await ensemble.start(id)
      await ensemble.startAndAwaitElection(5)
      assert.deepEqual([await ensemble.mode(id), await ensemble.mode(5)], [undefined, undefined])
      assert.deepEqual(epochs(), committed)
      await ensemble.stopAll()
    }

    await ensemble.start(1, 2)
    await ensemble.through(2, create('/d'))
    const established = epochs()
    await ensemble.startAndAwaitElection(5)
    await ensemble.through(2, create('/e'))
    assert.deepEqual(await modes(), ['leader', 'follower', undefined])
    assert.deepEqual(epochs(), established)
    assert.equal(readFileSync(ensemble.configuration(5), 'utf8'), configuration)
    for (const id of [1, 2]) {
      await ensemble.through(id, async (zk) => {
        await zk.sync('/')
        assert.deepEqual((await zk.children('/')).toSorted(), ['a', 'b', 'd', 'e', 'zookeeper'])
      })
    }
  })

  it('lets a single survivor serve, with its ports open for others', async () => {
    const ensemble = await createEnsemble('single', three, 'reconfigEnabled=true')
    await ensemble.start(...ensemble.ids)
    await ensemble.through(1, create('/a'))
    await ensemble.stopAll()
    const { code } = await recover('--commit', '--yes', ensemble.configuration(1))
    assert.equal(code, 0)
    await ensemble.start(1)
    await ensemble.through(1, create('/b'))
    assert.equal(await ensemble.mode(1), 'leader')
    await ensemble.start(2)
    await ensemble.through(2, async (zk) => {
      await zk.sync('/')
      assert.equal(await zk.get('/b'), '/b')
    })
    assert.equal(await ensemble.mode(2), 'follower')
  })

  it('finishes a commit that failed half-way, in a still later epoch', async () => {
    const ensemble = await withLaggards('half', 'reconfigEnabled=true')
    const survivors = [ensemble.configuration(1), ensemble.configuration(2)]
    const first = await planOf(...survivors)
    const version = first.newMembership.version.slice(2)
    // Server 1 has received its files by then, and server 2 receives none.
    const obstacle = `${ensemble.configuration(2)}.dynamic.${version}.tmp`
    mkdirSync(obstacle)
    const failed = await recover('--commit', '--yes', ...survivors)
    assert.equal(failed.code, 1)
    assert.match(failed.notices[0] ?? '', /did not finish: .* same command again.*WRITE_FAILED/)
    rmdirSync(obstacle)

    const again = await planOf(...survivors)
    assert.deepEqual([again.needsRecovery, again.finishesEarlierCommit], [true, true])
    assert.deepEqual(again.newMembership.voters, [1, 2])
    assert.ok(again.newEpoch > first.newEpoch)
    assert.equal((await recover('--commit', '--yes', ...survivors)).code, 0)
    assert.equal((await recover('--plan', ...survivors)).code, 4)
    await ensemble.start(1, 2)
    await ensemble.through(2, async (zk) => {
      await zk.sync('/')
      assert.equal(await zk.get('/b'), '/b')
    })
  })

  it('continues with a better history that turns up after a commit that failed half-way', async () => {
    const ensemble = await withLaggards('late', 'reconfigEnabled=true')
    const survivors = [ensemble.configuration(1), ensemble.configuration(2)]
    const { version } = (await planOf(...survivors)).newMembership
    mkdirSync(`${ensemble.configuration(2)}.dynamic.${version.slice(2)}.tmp`)
    assert.equal((await recover('--commit', '--yes', ...survivors)).code, 1)
    const again = await planOf(...survivors, ensemble.configuration(3))
    assert.deepEqual([again.finishesEarlierCommit, again.startFrom], [true, 3])
  })

  it('counts a better history that turns up after a commit once that is undone', async () => {
    const ensemble = await withLaggards('undone', 'reconfigEnabled=true')
    const survivors = [ensemble.configuration(1), ensemble.configuration(2)]
    assert.equal((await recover('--commit', '--yes', survivors[1])).code, 0)
    const { code, notices } = await recover('--plan', ...survivors)
    assert.equal(code, 2)
    const folder = /restore the files in (\S+) /.exec(notices.join())![1]
    for (const name of readdirSync(folder)) {
      const place = name.endsWith('Epoch') ? 'data/version-2' : '.'
      cpSync(join(folder, name), join(ensemble.root, 'server2', place, name))
    }
    const again = await planOf(...survivors)
    assert.deepEqual([again.startFrom, again.finishesEarlierCommit], [1, false])
  })

  it('forgets an unfinished commit when the server has followed a leader since', async () => {
    const ensemble = await createEnsemble('since', three, 'reconfigEnabled=true')
    await ensemble.start(...ensemble.ids)
    await ensemble.stopAll()
    const survivor = ensemble.configuration(1)
    const { newEpoch } = await planOf(survivor)
    assert.equal((await recover('--commit', '--yes', survivor)).code, 0)
    // Simulates an unnoticed power failure before the last write.
    const record = join(ensemble.dataDirectory(1), `recover-${newEpoch}`, 'recovery.json')
    writeFileSync(record, readFileSync(record, 'utf8').replace('finished', 'begun'))
    assert.equal((await planOf(survivor)).finishesEarlierCommit, true)
    await ensemble.start(1)
    await ensemble.through(1, create('/a'))
    await ensemble.stopAll()
    assert.equal((await recover('--plan', survivor)).code, 4)
  })

  it('can be repeated after a crash between any two writes, and undone', async ({ mock }) => {
    const ensemble = await createEnsemble('crashes', three, 'reconfigEnabled=true')
    await ensemble.start(...ensemble.ids)
    await ensemble.through(1, create('/a'))
    await ensemble.stopAll()
    const data = ensemble.dataDirectory(1)
    const files = [
      ensemble.configuration(1),
      join(data, 'version-2', 'acceptedEpoch'),
      join(data, 'version-2', 'currentEpoch'),
    ]
    const originals = files.map((file) => readFileSync(file, 'utf8'))
    const replace = blockingConfigurationDisk.replace.bind(blockingConfigurationDisk)
    let left = 0
    mock.method(blockingConfigurationDisk, 'replace', (...change: Parameters<typeof replace>) => {
      if (left-- === 0) throw new Error('the power failed')
      replace(...change)
    })
    const codes: number[] = []
    while (codes.at(-1) !== 0) {
      left = codes.length
      codes.push((await recover('--commit', '--yes', ensemble.configuration(1))).code)
      assert.ok(codes.length < 20, `the commits ended with ${codes.join(', ')}`)
    }
    assert.ok(codes.slice(0, -1).every((code) => code === 1))
    const folder = join(data, `recover-${ensemble.epoch(1, 'acceptedEpoch')}`, 'before')
    const kept = files.map((file) => readFileSync(join(folder, basename(file)), 'utf8'))
    assert.deepEqual(kept, originals)
    await ensemble.start(1)
    await ensemble.through(1, async (zk) => assert.equal(await zk.get('/a'), '/a'))
    assert.equal(await ensemble.mode(1), 'leader')
  })

  it('leaves the configuration to the operator when only data was named, which a snapshot makes do', async () => {
    const ensemble = await createEnsemble('data', three, 'snapCount=2')
    await ensemble.start(...ensemble.ids)
    await ensemble.through(1, async (zk) => {
      for (let i = 0; snapshotCount(ensemble.dataDirectory(1)) < 2; i++) await zk.create(`/${i}`)
    })
    await ensemble.stopAll()
    const data = ensemble.dataDirectory(1)
    const { code, output } = await recover('--commit', '--yes', '--data-dir', data)
    assert.equal(code, 0)
    const [, file = ''] = /Copy (\S+) next to its zoo\.cfg/.exec(output) ?? []
    assert.match(readFileSync(file, 'utf8'), /^server\.1=127\.0\.0\.1:\d+:\d+:participant$/)
    assert.doesNotMatch(readFileSync(ensemble.configuration(1), 'utf8'), /dynamicConfigFile/)
  })
})

describe('quorate recover, without changing anything', () => {
  let ensemble: DiskEnsemble
  before(async () => {
    ensemble = await DiskEnsemble.create(join(scratch, 'still'), three, 'reconfigEnabled=true')
    await ensemble.start(...ensemble.ids)
    await ensemble.through(1, create('/a'))
    await ensemble.stopAll()
  })

  it('has nothing to do when a quorum survives', async () => {
    const survivors = [ensemble.configuration(1), ensemble.configuration(2)]
    const { code, output } = await recover('--commit', '--yes', ...survivors)
    assert.equal(code, 4)
    assert.match(output, /No recovery is needed: the survivors are a quorum of voters 1, 2, 3/)
    assert.equal(ensemble.epoch(1, 'acceptedEpoch'), 1)
  })

  it('plans without writing a byte', async () => {
    const seen = () => filesBelow(join(ensemble.root, 'server1'))
    const found = seen()
    const { code } = await recover('--commit', '--dry-run', ensemble.configuration(1))
    assert.equal(code, 0)
    assert.deepEqual(seen(), found)
  })

  it('asks for a configuration when the data does not say who belongs to the ensemble', async () => {
    const { code, notices } = await recover('--plan', '--data-dir', ensemble.dataDirectory(1))
    assert.equal(code, 2)
    assert.match(notices[0] ?? '', /Give the zoo\.cfg of at least one survivor/)
  })

  it('takes data that was copied elsewhere for that of a configuration', async () => {
    const copy = join(scratch, 'elsewhere')
    cpSync(ensemble.dataDirectory(1), copy, { recursive: true })
    const [survivor] = (await planOf(`${ensemble.configuration(1)}:${copy}`)).survivors
    assert.equal(survivor?.['dataDir'], copy)
  })

  it('counts a torn end of the log as not written', async () => {
    const copy = join(scratch, 'torn')
    cpSync(ensemble.dataDirectory(1), copy, { recursive: true })
    const place = `${ensemble.configuration(1)}:${copy}`
    const { lastZxid } = await planOf(place)
    const log = lastLog(copy)
    const bytes = readFileSync(log)
    writeFileSync(
      log,
      bytes.subarray(
        0,
        bytes.findLastIndex((byte) => byte !== 0),
      ),
    )
    // A crash tears only records that the mark does not cover.
    rmSync(join(copy, 'version-2/durableMark'))
    const torn = await planOf(place)
    assert.equal(Number(torn.lastZxid), Number(lastZxid) - 1)
    assert.match(JSON.stringify(torn.survivors), /an incomplete write/)
  })

  it('refuses a history that a server would not start from', async () => {
    const copy = join(scratch, 'damaged')
    cpSync(ensemble.dataDirectory(1), copy, { recursive: true })
    const log = lastLog(copy)
    const bytes = readFileSync(log)
    bytes[60] ^= 1
    writeFileSync(log, bytes)
    const { code, notices } = await recover('--plan', `${ensemble.configuration(1)}:${copy}`)
    assert.equal(code, 3)
    assert.match(notices[0] ?? '', /omit this server.*RECOVER_HISTORY_DAMAGED/)
  })

  it('is refused while a server runs in a data directory', async () => {
    await ensemble.start(1)
    const { code, notices } = await recover('--plan', ensemble.configuration(1))
    await ensemble.stop(1)
    assert.equal(code, 3)
    assert.match(notices[0] ?? '', /in use by process \d+.*RECOVER_SERVER_RUNS/)
  })

  it('is refused when a lost server answers', async () => {
    const [, port = ''] = /server\.3=127\.0\.0\.1:(\d+)/.exec(serverLines(ensemble)) ?? []
    const listener = createServer().listen(Number(port), '127.0.0.1')
    await once(listener, 'listening')
    const { code, notices } = await recover('--commit', '--yes', ensemble.configuration(1))
    listener.close()
    assert.equal(code, 1)
    assert.match(notices[0] ?? '', /Server 3 is assumed lost, but .* accepts connections/)
    assert.equal(ensemble.epoch(1, 'acceptedEpoch'), 1)
  })

  it('is refused when a survivor is named twice', async () => {
    const { code, notices } = await recover(
      '--plan',
      ensemble.configuration(1),
      '--data-dir',
      ensemble.dataDirectory(1),
    )
    assert.equal(code, 2)
    assert.match(notices[0] ?? '', /are both server 1\. .*RECOVER_CONTRADICTION/)
  })

  it('says what is wrong with its arguments, with 2', async () => {
    const cases = [
      [['--commit', 'zoo.cfg'], /requires --yes/],
      [['zoo.cfg'], /exactly one of --plan and --commit/],
      [['--plan'], /No survivor was given/],
      [['--plan', '--list', 'all', 'zoo.cfg'], /--list all is not valid/],
    ] as const
    for (const [args, expected] of cases) {
      const { code, notices } = await recover(...args)
      assert.equal(code, 2)
      assert.match(notices[0] ?? '', expected)
    }
  })

  it('says which file it misses, with 3', async () => {
    const { code, notices } = await recover('--plan', join(scratch, 'nowhere'))
    assert.equal(code, 3)
    assert.match(notices[0] ?? '', /nowhere cannot be read as a survivor: .*does not exist/)
  })
})

function filesBelow(directory: string): readonly (readonly [string, string])[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .toSorted()
    .map((path) => [path, readFileSync(path, 'latin1')] as const)
}

function snapshotCount(dataDirectory: string): number {
  const names = readdirSync(join(dataDirectory, 'version-2'))
  return names.filter((name) => /^snapshot\.[0-9a-f]+$/.test(name)).length
}

function lastLog(dataDirectory: string): string {
  const directory = join(dataDirectory, 'version-2')
  const [name = ''] = readdirSync(directory).filter((file) => file.startsWith('log.'))
  return join(directory, name)
}

/** The lines as the server has written them to its file. */
function serverLines(ensemble: DiskEnsemble): string {
  const directory = join(ensemble.root, 'server1')
  const name = readdirSync(directory).find((file) => file.startsWith('zoo.cfg.dynamic.'))
  return readFileSync(join(directory, name ?? ''), 'utf8')
}
