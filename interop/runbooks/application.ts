/**
 * An application that runs beside the operator's commands, on one client library's recipes. It has three sessions: a leader, a standby, and
 * one with a settings watcher and a queue. Between checks it is idle, so only the library's own reconnection can repair what a page breaks.
 */
import assert from 'node:assert/strict'
import type { ChildProgram } from '../../harness/child-program.ts'
import { clientCommand } from '../recipes/contenders.ts'
import { type Site, voters } from './site/site.ts'

const sourceByLibrary = {
  kazoo: 'programs/kazoo_orders.py',
  curator: 'programs/CuratorOrders.java',
  quorate: 'programs/quorate-orders.ts',
}

/** A program reads `NUMBER COMMAND`, answers `NUMBER: WORDS`, and exits if a command fails. */
type Command =
  /** The IDs of its connected sessions. */
  | 'sessions'
  /** The nodes of the election. */
  | 'contenders'
  /** The contenders, of 0 and 1, that consider themselves the leader. It sends no request. */
  | 'leaders'
  /** The last value that the watcher saw. It sends no request. */
  | 'settings'
  /** Takes all items of the queue. */
  | 'drain'
  /** This contender gives up the leadership, and joins the election again. */
  | `resign ${string}`
  | `set ${string}`
  | `put ${string}`

export class Application {
  readonly library: keyof typeof sourceByLibrary
  #program: ChildProgram | undefined
  #commandCount = 0
  #sessions: readonly string[] = []
  #queued: readonly string[] = []

  constructor(library: keyof typeof sourceByLibrary) {
    this.library = library
  }

  /** Logs in as `orders`. Each start has a new subtree, so that it need not wait for earlier sessions to expire. */
  async start(site: Site): Promise<void> {
    await this.#program?.kill()
    const source = `/mnt/clone/interop/runbooks/${sourceByLibrary[this.library]}`
    const { command, args } =
      this.library === 'quorate' ? { command: 'node', args: [source] } : clientCommand(source, [])
    const servers = voters.map((host) => `${host}:2281`).join(',')
    this.#program = await site.start(
      `${command} ${args.join(' ')} ${servers} ~/quorate/{ca,client-orders}.pem \
        "orders:$(cat orders.password)" /orders/${this.library}-${this.#commandCount}`,
    )
    this.#queued = []
    await this.check('new')
  }

  /** Uses what has waited since the last check, and leaves a standby, a watcher and items waiting for the next. */
  async check(sessions: 'kept' | 'new'): Promise<void> {
    const earlier = this.#sessions
    this.#sessions = await this.#await(
      `three ${sessions} sessions`,
      'sessions',
      (ids) => ids.filter((id) => sessions === 'kept' || !earlier.includes(id)).length === 3,
    )
    if (sessions === 'kept')
      assert.deepEqual(
        this.#sessions,
        earlier,
        `A session was lost:\n${this.#program!.errors.slice(-2000)}`,
      )
    await this.#checkTakeover()

    const value = `value${this.#commandCount}`
    await this.#ask(`set ${value}`)
    await this.#await(`the watcher to see ${value}`, 'settings', ([seen]) => seen === value)

    assert.deepEqual(await this.#ask('drain'), this.#queued)
    this.#queued = [`${value}a`, `${value}b`]
    for (const item of this.#queued) await this.#ask(`put ${item}`)
  }

  async #checkTakeover(): Promise<void> {
    const earlier = await this.#await('two contenders', 'contenders', (nodes) => nodes.length === 2)
    const [leader] = await this.#await('one leader', 'leaders', (leaders) => leaders.length === 1)
    await this.#ask(`resign ${leader}`)
    await this.#await(
      'the standby to take over',
      'leaders',
      (leaders) => leaders.length === 1 && leaders[0] !== leader,
    )
    await this.#await(
      'the former leader to become the standby',
      'contenders',
      (nodes) => nodes.length === 2 && nodes.some((node) => !earlier.includes(node)),
    )
  }

  #await(
    what: string,
    command: Command,
    isExpected: (words: readonly string[]) => boolean,
  ): Promise<readonly string[]> {
    return this.#program!.eventually(what, async () => {
      const words = await this.#ask(command)
      return isExpected(words) ? words : undefined
    })
  }

  async #ask(command: Command): Promise<readonly string[]> {
    this.#program!.write(`${++this.#commandCount} ${command}\n`)
    const [, words] = await this.#program!.awaitOutput(
      new RegExp(`^${this.#commandCount}:(.*)\n`, 'm'),
    )
    return words!.match(/\S+/g) ?? []
  }
}
