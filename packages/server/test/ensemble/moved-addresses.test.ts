/** A server that stopped before a reconfiguration was committed finds its peers at their new addresses. */
import { writeFileSync } from 'node:fs'
import { connect, type TcpNetConnectOpts } from 'node:net'
import { join } from 'node:path'
import { it } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import { type Machine, thisMachine } from '../../src/machine.ts'
import { startServer } from '../../src/lifecycle/start-server.ts'
import { freePorts } from '../../../../harness/ports.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { temporaryDirectory } from '../server-fixture.ts'

const directory = temporaryDirectory()

it(
  'peers are dialled at both their active and their pending addresses',
  { timeout: 10_000 },
  async (context) => {
    const [quorum, own, before, now] = await freePorts(4)
    const file = join(directory, 'zoo.cfg')
    const membership = (port: number): string =>
      [1, 2, 3].map((id) => `server.${id}=127.0.0.1:${quorum}:${id === 1 ? own : port}`).join('\n')
    writeFileSync(join(directory, 'myid'), '1')
    writeFileSync(`${file}.dynamic.100000000`, membership(before))
    writeFileSync(`${file}.dynamic.next`, `${membership(now)}\nversion=200000000`)
    const text = [
      `dataDir=${directory}`,
      'clientPort=0',
      'clientPortAddress=127.0.0.1',
      'initLimit=10',
      'syncLimit=5',
      'reconfigEnabled=true',
      `dynamicConfigFile=${file}.dynamic.100000000`,
    ].join('\n')
    writeFileSync(file, text)
    const { config } = resolveConfig({ file: { path: file, text } })
    const awaited = new Set([before, now].flatMap((port) => [`2 ${port}`, `3 ${port}`]))
    const { promise: hasAskedAll, resolve: askedAll } = Promise.withResolvers<void>()
    const machine: Machine = {
      ...thisMachine,
      connect(id, options) {
        awaited.delete(`${id} ${(options as TcpNetConnectOpts).port}`)
        if (awaited.size === 0) askedAll()
        return connect(options)
      },
    }
    const server = await startServer({ config, log: new LineLog(), machine })
    context.after(() => server.stop())
    await hasAskedAll
  },
)
