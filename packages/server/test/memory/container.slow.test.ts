import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { Ensemble } from '../../../../harness/ensemble.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'
import { mockCgroups } from '../../../../harness/mock-cgroups.ts'
import { quorate } from '../../../../harness/quorate-server.ts'
import { ServerProcess } from '../../../../harness/server-process.ts'

const mebibyte = 1_048_576

for (const storage of ['memory', 'rocksdb'])
  it(`replays a log that exceeds the budget into ${storage}, within the budget`, async () => {
    const configuration = [
      'standaloneEnabled=false',
      'forceSync=no',
      `quorate.storage=${storage}`,
      `quorate.memoryBytesMax=${256 * mebibyte}`,
    ]
    await using ensemble = await Ensemble.start({ voters: ['quorate'], configuration })
    const server = ensemble.members[0]
    await using zk = new ZooKeeper(server.address)
    await zk.create('/state')
    for (let i = 0; i < 600; i++) await zk.set('/state', 'x'.repeat(500_000))
    await zk.close()
    const digests = await fourLetterWord(server.port, 'hash')
    await server.kill()
    await server.restart()
    const peak = /^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${server.pid}/status`, 'utf8'))!
    assert.ok(1_024 * Number(peak[1]) < 256 * mebibyte, peak[0])
    // A store replays only what it had not written.
    if (storage === 'memory') assert.equal(await fourLetterWord(server.port, 'hash'), digests)
  })

it("ignores a reservation, and follows a parent group's limit in all threads", async () => {
  const cgroups = await mockCgroups()
  const parent = '/sys/fs/cgroup/memory/pod'
  cgroups.write('/proc/self/cgroup', '4:memory:/pod/own')
  cgroups.write(`${parent}/own/memory.soft_limit_in_bytes`, 16 * mebibyte)
  cgroups.write(`${parent}/own/memory.limit_in_bytes`, 4_096 * mebibyte)
  cgroups.write(`${parent}/memory.limit_in_bytes`, 512 * mebibyte)
  await using server = await ServerProcess.start(quorate, {
    environment: cgroups.environment,
    configuration: [
      'quorate.partitions=/units/*',
      'quorate.partitions.groups=1',
      'quorate.partitions.threads=true',
    ],
  })
  await using zk = new ZooKeeper(server.address)
  for (const path of ['/units', '/units/a']) await zk.create(path)

  cgroups.write(`${parent}/memory.limit_in_bytes`, 24 * mebibyte)
  await server.program.awaitOutput(/24 MiB instead of 512 MiB[^]*MEMORY_FULL/)
  await assert.rejects(zk.create('/units/a/new'), { code: 'SystemError' })

  cgroups.write(`${parent}/memory.limit_in_bytes`, 1_024 * mebibyte)
  await server.program.awaitOutput(/1024 MiB instead of 24 MiB[^]*MEMORY_RECOVERED/)
  await zk.create('/units/a/new')

  cgroups.write('/sys/fs/cgroup/memory/other/memory.limit_in_bytes', 768 * mebibyte)
  cgroups.write('/proc/self/cgroup', '4:memory:/other')
  await server.program.awaitOutput(/768 MiB instead of 1024 MiB/)
})
