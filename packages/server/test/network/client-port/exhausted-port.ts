/** A program of client-port.test.ts: prints how many descriptors are left once the port refuses clients. */
import { openSync } from 'node:fs'
import { connect } from 'node:net'
import { devNull } from 'node:os'
import { setImmediate as turn } from 'node:timers/promises'
import { resolveConfig } from '@quorate/config/server-config'
import { ClientPort } from '../../../src/network/client-port/client-port.ts'
import { clientPortOptionsOf } from '../../../src/lifecycle/server-options.ts'
import { silentHandler } from './silent-handler.ts'

const { config } = resolveConfig({ file: undefined })
const port = new ClientPort(
  { ...clientPortOptionsOf(config), port: 0, maxByAddress: 0 },
  silentHandler,
)
const { port: number } = await port.listen()

const refused: unknown[] = []
for (let count = 1; refused.length === 0; count++) {
  connect(number, '127.0.0.1')
    .on('error', () => refused.push('by the system'))
    .on('close', () => refused.push('by the server'))
    .resume()
  while (refused.length === 0 && port.connectionCount < count) await turn()
}

let left = 0
try {
  for (; ; left++) openSync(devNull, 'r')
} catch {
  process.stdout.write(String(left))
}
process.exit()
