/**
 * The servers that a parameterised test runs against. `INTEROP_SERVERS=apache` validates the test itself, and `apache,quorate` runs both.
 */
import { startApache } from './apache-server.ts'
import { startQuorate } from './quorate-server.ts'
import type { ServerOptions, ServerProcess } from './server-process.ts'

export interface ServerUnderTest {
  readonly name: string
  start(options?: ServerOptions): Promise<ServerProcess>
}

const known: Readonly<Record<string, ServerUnderTest>> = {
  apache: { name: 'Apache ZooKeeper', start: startApache },
  quorate: { name: 'Quorate', start: startQuorate },
}

/** For third-party programs, which are known to work with Apache ZooKeeper. */
export const serversUnderTest: readonly ServerUnderTest[] = serversOr('quorate')

/** For Quorate's client and recipes, which must work with both. */
export const serversOfEitherKind: readonly ServerUnderTest[] = serversOr('apache,quorate')

function serversOr(fallback: string): readonly ServerUnderTest[] {
  return (process.env['INTEROP_SERVERS'] ?? fallback).split(',').map((name) => {
    const server = known[name]
    if (server === undefined)
      throw new Error(
        `INTEROP_SERVERS names ${name}; ${Object.keys(known).join(' and ')} are known`,
      )
    return server
  })
}
