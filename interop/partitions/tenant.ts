/** A process that runs the recipes of one client library in three units, and keeps its counters in a fourth. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ZooKeeper } from '@quorate/client'
import { ChildProgram } from '../../harness/child-program.ts'
import { eventually } from '../../harness/wait.ts'
import { clientCommand } from '../recipes/contenders.ts'
import {
  type Entry,
  exclusiveRecipes,
  journalProblems,
  parseJournal,
  progressOf,
} from './journal.ts'

export const libraries = ['kazoo', 'curator'] as const
export type Library = (typeof libraries)[number]

export const tenantUnits: readonly string[] = [
  '/tenants/counters',
  ...libraries.flatMap((library) =>
    ['lock', 'election', 'queue'].map((recipe) => `/tenants/${library}-${recipe}`),
  ),
]

const programs = join(import.meta.dirname, 'programs')
const timeoutMs = 90_000

export class Tenant {
  readonly library: Library
  readonly #directory: string
  #program: ChildProgram | undefined

  constructor(library: Library, directory: string) {
    this.library = library
    this.#directory = directory
  }

  /** The units must exist. */
  async start(zk: ZooKeeper, connectString: string): Promise<void> {
    for (const recipe of exclusiveRecipes) await zk.create(this.#counter(recipe), '0')
    const source = this.library === 'kazoo' ? 'kazoo_tenant.py' : 'CuratorTenant.java'
    const args = [connectString, this.#file('journal'), this.#file('stop')]
    writeFileSync(this.#file('journal'), '')
    this.#program = await ChildProgram.start({
      ...clientCommand(join(programs, source), args),
      logFile: this.#file('log'),
    })
  }

  entries(): readonly Entry[] {
    return parseJournal(readFileSync(this.#file('journal'), 'utf8'))
  }

  /** @throws Error with the end of its log if the program has exited */
  assertRunning(): void {
    if (this.#program?.isRunning !== true) throw this.#exitError()
  }

  /** Lets every recipe finish its round and every session close. */
  async finish(): Promise<void> {
    const program = this.#program!
    writeFileSync(this.#file('stop'), '')
    const wait = { what: `${this.library} to finish`, timeoutMs, explain: () => program.logTail() }
    await eventually(wait, () => (program.isRunning ? undefined : true))
    if (program.exitCode !== 0) throw this.#exitError()
  }

  async kill(): Promise<void> {
    await this.#program?.kill()
  }

  /** Checks the journal, and what the finished program has left in the tree. */
  async problems(zk: ZooKeeper): Promise<readonly string[]> {
    const entries = this.entries()
    const units = `/tenants/${this.library}`
    await zk.sync(`${units}-queue`)
    const names = await zk.children(`${units}-queue/entries`)
    const items = await Promise.all(names.map((name) => zk.get(`${units}-queue/entries/${name}`)))
    // Curator frames an item with control characters.
    const remaining = items.map((item) => BigInt(/\d+/.exec(item)![0]))
    const repeatsPuts = this.library === 'curator'
    const problems = [...journalProblems(entries, { remaining, repeatsPuts })]
    for (const recipe of exclusiveRecipes) {
      const count = await zk.get(this.#counter(recipe))
      const held = progressOf(entries, recipe)
      if (count !== String(held)) problems.push(`${recipe}: ${held} holders counted to ${count}`)
    }
    await this.#untilNoContenders(zk)
    return problems.map((problem) => `${this.library} ${problem}`)
  }

  /** A session whose close was lost with its server must expire. */
  async #untilNoContenders(zk: ZooKeeper): Promise<void> {
    const parents = ['lock/lock', 'lock/closing-lock', 'election/election']
    for (const parent of parents.map((each) => `/tenants/${this.library}-${each}`)) {
      const wait = { what: `the ephemeral nodes under ${parent} to be deleted`, timeoutMs }
      // Curator's parents are containers, which may be gone too.
      await eventually(wait, async () => !(await zk.exists(parent))?.numChildren || undefined)
    }
  }

  #counter(recipe: string): string {
    return `/tenants/counters/${this.library}-${recipe}`
  }

  #file(extension: string): string {
    return join(this.#directory, `${this.library}.${extension}`)
  }

  #exitError(): Error {
    return new Error(`${this.library} has exited:\n${this.#program?.logTail(40)}`)
  }
}
