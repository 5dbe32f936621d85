/** Clients of a partitioned ensemble when their connection breaks, and when a group loses its leader. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { addWatchRequest, pathRecord } from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { OpCode } from '@quorate/protocol/client/op-code'
import { AddWatchMode } from '@quorate/protocol/client/watch-event'
import { decode } from '@quorate/protocol/jute/codec'
import { ChildProgram } from '../../harness/child-program.ts'
import type { Ensemble } from '../../harness/ensemble.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { TcpProxy } from '../../harness/tcp-proxy.ts'
import { eventually } from '../../harness/wait.ts'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { clientCommand } from '../recipes/contenders.ts'
import { dataGroupCount, hasSpreadLeaders, startPartitioned } from './partitioned-ensemble.ts'

const timeout = 240_000
const timeoutMs = 60_000

/** Each of these starts in the data group with its number. */
const units = Array.from({ length: dataGroupCount }, (_, i) => `/tenants/${i + 1}`)
const movedUnit = '/tenants/moved'
const watchedParents = ['/outside', movedUnit, ...units]

let ensemble: Ensemble
let operator: PartitionOperator

before(
  async () => {
    ensemble = await startPartitioned()
    operator = new PartitionOperator(ensemble.connectString)
    await operator.untilSettled(hasSpreadLeaders)
    await operator.zk.create('/tenants')
    for (const parent of watchedParents)
      for (const path of [parent, `${parent}/data`, `${parent}/children`])
        await operator.zk.create(path)
    await operator.untilSettled()
    await Promise.all(units.map((unit, i) => operator.place(unit, i + 1)))
    await operator.place(movedUnit, 1)
  },
  { timeout },
)

after(async () => {
  await operator.zk.close()
  await ensemble.dispose()
})

test(
  "Apache's client restores its watches in all groups after a reconnect",
  { timeout },
  async (t) => {
    const { zk } = operator
    await using proxy = await TcpProxy.start(ensemble.member(1).port)
    const source = join(import.meta.dirname, 'programs', 'WatchRestorer.java')
    const program = await ChildProgram.start({
      ...clientCommand(source, [proxy.address, ...watchedParents]),
      logFile: join(ensemble.member(1).directory, 'watches.log'),
    })
    t.after(() => program.kill())
    await untilPrinted(program, ['state Watching'])

    // The events are lost with the connection, so the client can learn of the changes only by restoring its watches.
    proxy.dropReplies()
    for (const parent of watchedParents) {
      await zk.set(`${parent}/data`, 'changed')
      await zk.create(`${parent}/children/child`)
      await zk.create(`${parent}/absent`)
    }
    await operator.place(movedUnit, 2)
    proxy.cut()
    const missed = watchedParents.flatMap((parent) => [
      `once NodeDataChanged ${parent}/data`,
      `once NodeChildrenChanged ${parent}/children`,
      `once NodeCreated ${parent}/absent`,
    ])
    await untilPrinted(program, ['state Disconnected', ...missed])

    // A persistent watch reports no missed changes, so the writes go on until it has been restored in every group.
    const children = [movedUnit, ...units].map((unit) => `${unit}/children/child`)
    const later = children.map((path) => `recursive NodeDataChanged ${path}`)
    await untilPrinted(program, later, () => Promise.all(children.map((path) => zk.set(path, ''))))
  },
)

test(
  'a client that writes and watches in a group sees only a pause when its leader is killed',
  { timeout },
  async () => {
    const first = await operator.untilSettled(hasSpreadLeaders)
    const gateway = ensemble.members.find(({ id }) => id !== first.groups[0]!.leaderId)!
    await using session = await RawSession.open(gateway.port, { timeOut: 60_000 })
    const parents = ['/outside', ...units].map((parent) => `${parent}/queue`)
    for (const path of parents) {
      await session.create(path)
      await session.call(OpCode.addWatch, addWatchRequest, {
        path,
        mode: AddWatchMode.persistentRecursive,
      })
    }

    for (const isRoot of [true, false]) {
      const { groups } = await operator.untilSettled(hasSpreadLeaders)
      const lost = groups.find(
        ({ id, leaderId }) => (id === 0) === isRoot && leaderId !== gateway.id,
      )!
      const victim = ensemble.member(lost.leaderId!)
      const prefix = `${parents[lost.id]}/n-`
      const send = (): number => session.sendCreate(prefix, '', CreateMode.persistentSequential)
      const paths: string[] = []
      let killed: Promise<unknown> | undefined
      // The kill comes while 20 writes are in flight.
      for (let count = 0; count < 20; count++) send()
      while (paths.length < 500) {
        paths.push(decode(pathRecord, (await session.reply(timeoutMs)).body).path)
        if (paths.length === 100) killed = victim.kill()
        if (paths.length === 200) await killed
        if (paths.length <= 480) send()
      }
      assert.deepEqual(
        paths,
        paths.map((_, at) => prefix + String(at).padStart(10, '0')),
      )
      assert.deepEqual(
        session.notifications.splice(0).map(({ path }) => path),
        paths,
      )
      await victim.start()
      await victim.awaitServing()
    }
  },
)

async function untilPrinted(
  program: ChildProgram,
  lines: readonly string[],
  provoke?: () => Promise<unknown>,
): Promise<void> {
  const output = (): string => program.logTail(1_000)
  const missing = (): readonly string[] =>
    lines.filter((line) => !output().split('\n').includes(line))
  const explain = (): string => `missing:\n${missing().join('\n')}\nprinted:\n${output()}`
  await eventually({ what: "the client's output", timeoutMs, explain }, async () => {
    assert.ok(program.isRunning, output())
    await provoke?.()
    return missing().length === 0 || undefined
  })
}
