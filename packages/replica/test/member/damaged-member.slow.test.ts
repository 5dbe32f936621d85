import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { listLogs, listSnapshots } from '@quorate/log/disk/data-directories'
import type { MemberLedger } from '../../src/persistence/member-ledger.ts'
import { stateOf } from '../persistence/disk-ledger-fixture.ts'
import {
  awaitAgreement,
  hasReported,
  type MemberMachine,
  MemberWorld,
  write,
} from './member-world.ts'

const folder = '/data/version-2'
const logsOf = ({ disk }: MemberMachine) => listLogs(disk, folder).map(({ path }) => path)
const filesOf = ({ disk }: MemberMachine) =>
  new Map(disk.list(folder).map((name) => [name, disk.contents(`${folder}/${name}`)]))
const nodeCount = ({ member }: MemberMachine) => member.tree.znodes.count - 4

function change({ disk }: MemberMachine, path: string, edit: (bytes: Buffer) => Buffer): void {
  disk.install(path, edit(Buffer.from(disk.contents(path)!)))
}

const cutAt = (text: string) => (bytes: Buffer) => bytes.subarray(0, bytes.indexOf(text))

const damages: Record<string, (machine: MemberMachine) => void> = {
  'no log': (machine) => logsOf(machine).forEach((path) => machine.disk.uninstall(path)),
  'a lost tail': (machine) => change(machine, logsOf(machine).at(-1)!, cutAt('/new2')),
  'a gap before an epoch': (machine) => change(machine, logsOf(machine)[0], cutAt('/old2')),
  'no snapshot': ({ disk }) => disk.uninstall(listSnapshots(disk, folder)[0].path),
  'no promises': ({ disk }) => {
    for (const path of disk.paths) if (/(Epoch|State)$/.test(path)) disk.uninstall(path)
  },
}

/** Ten writes in two epochs, of which `behind` lacks five. All servers are down. */
function stoppedEnsemble(consensus: 'zab' | 'raft' | 'paxos') {
  const world = new MemberWorld(3, { consensus, isReadOnlyModeEnabled: true })
  const [intact, damaged, behind] = world.machines
  const stopAll = () => {
    world.run(300)
    for (const machine of world.machines) machine.crash({ losesPower: false })
  }
  write(world.establish(), '/old', 5)
  stopAll()
  intact.start()
  damaged.start()
  write(world.establish(), '/new', 5)
  stopAll()
  return { world, intact, damaged, behind }
}

for (const consensus of ['zab', 'raft', 'paxos'] as const)
  describe(`a damaged ${consensus} member`, () => {
    for (const [name, damage] of Object.entries(damages))
      it(`with ${name} elects nobody, changes no file, and is repaired`, () => {
        const { world, intact, damaged, behind } = stoppedEnsemble(consensus)
        damage(damaged)
        const before = filesOf(damaged)
        damaged.start()
        behind.start()
        world.run(6_000)
        assert.ok(damaged.member.damage)
        assert.deepEqual([damaged.member.state, behind.member.state], ['looking', 'read-only'])
        assert.deepEqual(filesOf(damaged), before)

        intact.start()
        world.establish()
        world.run(500)
        assert.equal(damaged.member.repairCount, 1)
        for (const [file, bytes] of before)
          if (/^(log|snapshot)\./.test(file))
            assert.deepEqual(filesOf(damaged).get(`damaged.1.${file}`), bytes)

        for (const machine of world.machines) machine.crash()
        damaged.start()
        behind.start()
        world.establish()
        assert.deepEqual([nodeCount(damaged), nodeCount(behind)], [10, 10])
      })

    it('votes again if its files turn up', () => {
      const { world, damaged, behind } = stoppedEnsemble(consensus)
      const files = filesOf(damaged)
      damages['no log'](damaged)
      damaged.start()
      behind.start()
      world.run(3_000)
      damaged.crash()
      for (const [name, bytes] of files)
        if (name.startsWith('log.')) damaged.disk.install(`${folder}/${name}`, bytes!)
      damaged.start()
      world.establish()
      assert.deepEqual([nodeCount(behind), damaged.member.repairCount], [10, 0])
    })

    it('is damaged or whole after a power failure at any step of its repair', () => {
      for (let count = 1, isRepaired = false; !isRepaired; count++) {
        const { world, damaged } = stoppedEnsemble(consensus)
        damages['a lost tail'](damaged)
        damaged.start()
        world.run(100)
        for (const machine of world.machines) if (!machine.isUp) machine.start()
        damaged.disk.interruptAfter('crash', { count, counts: () => true }, () => damaged.crash())
        world.runUntil(() => !damaged.isUp)
        isRepaired = hasReported(damaged, 'DATA_REPAIRED')
        const heal = world.isolate(damaged)
        damaged.start()
        world.run(100)
        assert.ok(damaged.member.damage !== undefined || nodeCount(damaged) === 10, `step ${count}`)
        heal()
        world.establish()
        assert.deepEqual([nodeCount(damaged), damaged.member.repairCount], [10, 1])
      }
    })

    it('is repaired while it leads, and keeps the files of two repairs', () => {
      const world = new MemberWorld(3, { consensus })
      const first = world.establish()
      for (const count of [1, 2, 3]) {
        write(world.establish(), `/n${count}`, 2)
        assert.equal(first.member.repair('a test'), true)
        world.runUntil(() => first.member.damage === undefined)
        world.run(500)
        assert.equal(first.member.repairCount, count)
      }
      awaitAgreement(world)
      const kept = first.disk.list(folder).flatMap((name) => /^damaged\.\d/.exec(name) ?? [])
      assert.deepEqual([...new Set(kept)].toSorted(), ['damaged.2', 'damaged.3'])
      assert.ok(first.reports.some(({ message }) => message.includes('disk is probably failing')))
    })

    it('is not repaired by two empty servers', () => {
      const { world, intact, damaged, behind } = stoppedEnsemble(consensus)
      damages['a lost tail'](damaged)
      damaged.start()
      for (const machine of [intact, behind]) {
        machine.replaceDisk()
        machine.start()
      }
      world.run(6_000)
      assert.ok(damaged.member.damage)
      assert.ok(world.machines.every(({ member }) => member.state !== 'leading'))
    })

    it('waits beside one intact voter, and fails if all are damaged', () => {
      const { world, intact, damaged, behind } = stoppedEnsemble(consensus)
      for (const machine of [damaged, behind]) damages['no log'](machine)
      for (const machine of world.machines) machine.start()
      world.run(15_000)
      intact.crash()
      damages['no log'](intact)
      intact.start()
      assert.throws(() => world.run(15_000), { code: 'DATA_DAMAGED', message: /accept-loss/ })
    })

    it('refuses to start as the only voter', () => {
      const world = new MemberWorld(1, { consensus })
      const only = world.establish()
      write(only, '/new', 5)
      assert.equal(only.member.repair('a test'), false)
      world.run(5_100)
      only.crash()
      damages['a lost tail'](only)
      const before = filesOf(only)
      only.start()
      assert.throws(() => world.run(1_000), { code: 'LOG_DAMAGED', message: /quorate accept-loss/ })
      assert.deepEqual(filesOf(only), before)
    })
  })

it('a crash after a refused truncation to an unknown zxid leaves no evidence of damage', () => {
  const { world, intact } = stoppedEnsemble('zab')
  intact.disk.uninstall(`${folder}/durableMark`)
  intact.start()
  world.run(300)
  const ledger = intact.member['terms'].deployment.ledger as MemberLedger
  const outcomes: boolean[] = []
  ledger.truncate(0x1_0000_1000, (isDone) => outcomes.push(isDone))
  world.run(50)
  intact.crash()
  intact.start()
  world.run(100)
  assert.deepEqual([outcomes, intact.member.damage, nodeCount(intact)], [[false], undefined, 10])
})

describe('an empty Zab voter', () => {
  it('that had data does not elect a lagging server', () => {
    const { world, intact, damaged, behind } = stoppedEnsemble('zab')
    damaged.replaceDisk()
    damaged.start()
    behind.start()
    world.run(7_000)
    assert.ok(hasReported(behind, 'VOTER_EMPTIED'))
    intact.start()
    world.establish()
    assert.deepEqual(world.machines.map(nodeCount), [10, 10, 10])
  })

  it('gets the data of the last server if all voters are present', () => {
    const { world, damaged, behind } = stoppedEnsemble('zab')
    damaged.replaceDisk()
    behind.replaceDisk()
    for (const machine of world.machines) machine.start()
    world.establish()
    assert.deepEqual(world.machines.map(nodeCount), [10, 10, 10])
  })

  it('that is new votes at once', () => {
    const world = new MemberWorld(3)
    const [first, second, late] = world.machines
    late.crash()
    write(world.establish(), '/a', 3)
    world.run(500)
    first.crash()
    late.start()
    world.establish()
    assert.equal(stateOf(late.member.tree), stateOf(second.member.tree))
  })

  it('elects a server with copied data, and one that returns with more stays out', () => {
    const { world, intact, damaged, behind } = stoppedEnsemble('zab')
    behind.disk.uninstall(`${folder}/durableMark`)
    damaged.replaceDisk()
    damaged.start()
    behind.start()
    world.establish()
    intact.start()
    world.run(20_000)
    assert.deepEqual([nodeCount(behind), nodeCount(intact)], [5, 10])
    const kept = [...filesOf(intact)].filter(([name]) => name.startsWith('log.'))
    assert.ok(kept.some(([, bytes]) => Buffer.from(bytes!).includes('/new4')))
  })
})
