/** `quorate test-servers`: the test kit for tests in other languages. One process hosts all servers, so only the first takes long to start. */
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { Requests } from './requests.ts'

const syntax = defineSyntax({
  name: 'test-servers',
  usage: [''],
  description: `Runs servers for tests, on free ports of 127.0.0.1 and with their data in memory,
until standard input closes. The JUnit extension and the pytest fixtures use it.

Each input line is a request: a tag of your choice, and then one of the commands
below, with tabs between the words. The reply is "TAG ok [RESULT]" or
"TAG error MESSAGE", also with tabs. Replies can come in any order.

  open NAME SIZE [OPTION...]  start servers; the result is the connection string
  leader NAME                 wait for a leader; the result is its ID
  kill NAME ID                stop a server as a power failure would
  start NAME ID               start it again, with the same port and data
  expire NAME SESSION         end a session, given as a decimal number
  close NAME                  stop the servers, and discard their data

The options of "open" are --set KEY=VALUE for any setting of zoo.cfg, and
--observers, --consensus, --storage, --partitions and --partition-groups as in
"quorate ensemble".`,
  options: {},
  examples: [],
  exitCodes: { 0: 'standard input was closed' },
  parse: () => ({}),
})

export const run: Command = defineCommand(syntax, async () => {
  const requests = new Requests()
  const lines = createInterface({ input: process.stdin })
  // The test process may have ended before a reply.
  process.stdout.on('error', () => {})
  lines.on('line', (line) => {
    void requests.replyTo(line).then((reply) => process.stdout.write(`${reply}\n`))
  })
  await once(lines, 'close')
  // Nothing is stored, so there is nothing to shut down.
  process.exit(0)
})
