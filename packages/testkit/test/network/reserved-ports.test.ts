import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startEnsemble, startServer } from '../../src/index.ts'
import { ReservedPorts } from '../../src/network/reserved-ports.ts'

test(
  'the ports of stopped servers are not given to anyone else',
  { timeout: 60_000 },
  async (t) => {
    await using server = await startServer()
    await using ensemble = await startEnsemble(3)
    const stopped = [server, ...ensemble.members]
    await Promise.all(stopped.map((each) => each.stop()))
    const others = await ReservedPorts.reserve(600)
    t.after(() => others.release())
    assert.equal(new Set(others.ports).size, 600)
    for (const { port } of stopped) {
      assert.ok(port < 32_768, `the system may assign port ${port} to another socket`)
      assert.ok(!others.ports.includes(port))
    }
  },
)
