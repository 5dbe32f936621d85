/** Clients of a partitioned ensemble when their connection breaks, and when another group loses its leader. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { OpCode, setDataRequest } from '@quorate/protocol'
import { ChildProgram } from '../../harness/child-program.ts'
import type { Ensemble } from '../../harness/ensemble.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { TcpProxy } from '../../harness/tcp-proxy.ts'
import { eventually } from '../../harness/wait.ts'
import { PartitionOperator } from '../../bench/partitions/partition-operator.ts'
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

for (const [name, isRoot] of [
  ['the root group', true],
  ['another data group', false],
] as const)
  test(`a client stays connected when the leader of ${name} is killed`, { timeout }, async () => {
    const { groups } = await operator.untilSettled(hasSpreadLeaders)
    const rootLeaderId = groups[0]!.leaderId
    const lost = isRoot ? groups[0]! : groups.find(({ leaderId }) => leaderId !== rootLeaderId)!
    const own = groups.slice(1).find(({ leaderId }) => leaderId !== lost.leaderId)!
    const victim = ensemble.member(lost.leaderId!)
    // The client's server leads neither group.
    const gateway = ensemble.members.find(({ id }) => id !== victim.id && id !== own.leaderId)!
    const session = await RawSession.open(gateway.port, { timeOut: 60_000 })
    const request = { path: `/tenants/${own.id}/data`, data: new Uint8Array(1), version: -1 }
    const write = async (): Promise<void> =>
      assert.equal((await session.call(OpCode.setData, setDataRequest, request)).err, 0)
    await write()

    await victim.kill()
    await eventually({ what: `a new leader of group ${lost.id}`, timeoutMs }, async () => {
      await write()
      const leaderId = (await operator.ask('overview', {})).groups[lost.id]?.leaderId ?? null
      return leaderId === null || leaderId === victim.id ? undefined : leaderId
    })
    await write()
    assert.equal((await session.ping()).err, 0)
    await session.close()
    await victim.start()
    await victim.awaitServing()
  })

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
