import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { test } from 'node:test'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { until } from '../../../harness/wait.ts'
import { resolveConfig } from '@quorate/config/server-config'
import { ShadowReplica } from '../src/shadow-replica.ts'

/** Type, epoch, counter, length of the data, protocol version, and no identities. */
const leaderInfo = Buffer.from(
  Int32Array.of(PacketType.leaderInfo, 99, 0, 4, 0x1_0000, -1).buffer,
).swap32()

test('a shadow announces an unlisted observer with epoch 0, whatever epoch it has accepted', async (t) => {
  const leader = createServer().listen(0, '127.0.0.1')
  t.after(() => leader.close())
  await once(leader, 'listening')
  const line = `server.1=127.0.0.1:${(leader.address() as AddressInfo).port}:1;2`
  const text = `dataDir=${scratchDirectory('shadow')}\ninitLimit=30\nsyncLimit=5\nstandaloneEnabled=false\n${line}`
  const { config } = resolveConfig({
    file: { path: 'zoo.cfg', text },
    readFile: (path) => (path.endsWith('myid') ? '1' : undefined),
  })
  const ensemble = config.ensemble!
  const shadow = await ShadowReplica.start({
    config: { ...config, ensemble },
    log: { write() {} },
    observer: { applied() {}, loaded() {} },
    digestMismatched() {},
  })
  t.after(() => shadow.stop())
  for (let round = 0; round < 2; round++) {
    await until(() => shadow.state === 'idle')
    shadow.follow(ensemble.membershipFiles.found.memberById.get(1)!)
    const [socket] = (await once(leader, 'connection')) as [Socket]
    const [info] = (await once(socket, 'data')) as [Buffer]
    assert.deepEqual([info.readInt32BE(0), info.readBigInt64BE(4)], [PacketType.observerInfo, 0n])
    assert.ok(info.readBigInt64BE(16) >= 2 ** 40)
    socket.write(leaderInfo)
    const [ack] = (await once(socket, 'data')) as [Buffer]
    assert.equal(ack.readInt32BE(0), PacketType.ackEpoch)
    socket.destroy()
  }
})
