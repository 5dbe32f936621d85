/** Runs the built `quorate` command in a scratch directory, unaffected by the caller's variables. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { digestId } from '@quorate/protocol/client/digest-auth'
import type { ChildProgram } from '../../harness/child-program.ts'
import { quorate } from '../../harness/quorate-server.ts'
import type { ProgramResult } from '../../harness/run-program.ts'

export type Variables = Readonly<Record<string, string | undefined>>
export type Properties = Readonly<Record<string, string | number | boolean | undefined>>

export const superuser = 'super:fixture'

/** These would redirect commands, backups or traces. */
const redirecting =
  /^(QUORATE_(SERVERS|DIGEST|TLS|SASL|KERBEROS|CLIENT)|AWS_|OTEL_|(SERVER_)?JVMFLAGS)/

/**
 * The settings of a server. They are system properties, so that the files that a release has generated stay as it wrote them.
 * @param properties the value undefined removes a default
 */
export function serverVariables(properties: Properties = {}): Variables {
  const all: Properties = {
    'zookeeper.DigestAuthenticationProvider.superDigest': digestId(superuser),
    'zookeeper.enforceQuota': true,
    'zookeeper.admin.enableServer': false,
    // Containers and TTL nodes stay, unless a test asks for their removal.
    'znode.container.checkIntervalMs': 3_600_000,
    ...properties,
  }
  const given = Object.entries(all).filter(([, value]) => value !== undefined)
  return { JVMFLAGS: given.map(([name, value]) => `-D${name}=${value}`).join(' ') }
}

export function adminProperties(port: number): Properties {
  return {
    'zookeeper.admin.enableServer': undefined,
    'zookeeper.admin.serverAddress': '127.0.0.1',
    'zookeeper.admin.serverPort': port,
  }
}

export class BuiltCommand {
  readonly directory: string

  constructor(directory: string) {
    this.directory = directory
  }

  /** The program gets a process group, because `quorate ensemble` has children. */
  start(args: readonly string[], variables: Variables = {}): Promise<ChildProgram> {
    return quorate.start(args, { ...this.#options(variables), isGroup: true })
  }

  run(args: readonly string[], variables: Variables = {}): Promise<ProgramResult> {
    return quorate.run(args, { ...this.#options(variables), timeoutMs: 120_000 })
  }

  /** @returns the standard output of a command that must succeed */
  async output(args: readonly string[], variables: Variables = {}): Promise<string> {
    const { status, output, errors } = await this.run(args, variables)
    assert.equal(status, 0, `quorate ${args[0]} failed:\n${(output + errors).slice(-1_000)}`)
    return output
  }

  #options(variables: Variables): { directory: string; environment: Variables } {
    const removed = Object.keys(process.env).filter((name) => redirecting.test(name))
    const environment = {
      ...Object.fromEntries(removed.map((name) => [name, undefined])),
      QUORATE_HISTORY: join(this.directory, 'shell-history'),
      ...variables,
    }
    return { directory: this.directory, environment }
  }
}

/** Calls `work` for each item, three at a time, because each call starts a process. */
export async function forEachOfFew<T>(
  items: readonly T[],
  work: (item: T) => Promise<void>,
): Promise<void> {
  const remaining = items.values()
  const worker = async (): Promise<void> => {
    for (const item of remaining) await work(item)
  }
  await Promise.all([worker(), worker(), worker()])
}
