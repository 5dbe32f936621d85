/** The processes that serve one fixture. */
import assert from 'node:assert/strict'
import type { ChildProgram } from '../../../harness/child-program.ts'
import { eventually } from '../../../harness/wait.ts'
import { superuser } from '../built-command.ts'
import { FixtureSession, type NodesByPath, type StoredSession } from './fixture-session.ts'

interface Opening {
  /** Default: the first server's. */
  readonly port?: number
  /** `USER:PASSWORD`. Default: anonymous. */
  readonly login?: string
  readonly session?: StoredSession
}

/** Without a check for these, a build that cannot read a snapshot would pass by replaying the logs. */
const complaint =
  /.*(ACL_LOST|DATA_DAMAGED|DIGEST_MISMATCH|LIMITS_UNREADABLE|REGISTRY_UNREADABLE|SNAPSHOT_SKIPPED|STORE_LOST|STORE_SKIPPED|UNDO_FILES_FAILED).*/

export function assertNoComplaint(log: string): void {
  assert.equal(complaint.exec(log)?.[0], undefined)
}

export class Servers {
  readonly programs: readonly ChildProgram[]
  /** The client ports. One `quorate ensemble` has several. */
  readonly ports: readonly number[]

  constructor(programs: readonly ChildProgram[], ports: readonly number[]) {
    this.programs = programs
    this.ports = ports
  }

  static async together(starting: readonly Promise<Servers>[]): Promise<Servers> {
    const all = await Promise.all(starting)
    return new Servers(
      all.flatMap(({ programs }) => programs),
      all.flatMap(({ ports }) => ports),
    )
  }

  get port(): number {
    return this.ports[0]!
  }

  /** Waits until the server serves, and until it has applied all committed writes. */
  async open({ port = this.port, login, session }: Opening = {}): Promise<FixtureSession> {
    const explain = (): string => this.programs.map((program) => program.logTail()).join('\n')
    const wait = { what: `a session on port ${port}`, timeoutMs: 90_000, explain }
    const opened = await eventually(wait, async () => {
      for (const program of this.programs)
        if (!program.isRunning)
          assert.fail(`a server exited with ${program.exitCode}:\n${program.logTail()}`)
      const outcome = await FixtureSession.dial(port, session)
      return outcome === 'unavailable' ? undefined : outcome
    })
    assert.ok(opened !== 'refused', 'a session that was open in the stored data is refused')
    if (login !== undefined) assert.ok(await opened.logIn(login), `${login} cannot log in`)
    assert.equal((await opened.raw.sync('/')).err, 0)
    return opened
  }

  async readTree(path = '/', opening: Opening = {}): Promise<NodesByPath> {
    const session = await this.open({ login: superuser, ...opening })
    return session.readTree(path)
  }

  /** Every server has exactly these nodes, except that a later build may add its own below `/zookeeper`. */
  async assertNodes(expected: NodesByPath, login: string = superuser): Promise<void> {
    for (const port of this.ports) {
      const found = await this.readTree('/', { port, login })
      const missing = Object.keys(expected).filter((path) => !(path in found))
      const extra = Object.keys(found).filter(
        (path) => !(path in expected) && !/^\/zookeeper(\/|$)/.test(path),
      )
      assert.deepEqual({ missing, extra }, { missing: [], extra: [] })
      for (const [path, node] of Object.entries(expected))
        if (path !== '/zookeeper')
          assert.deepEqual({ path, ...found[path] }, { path, ...found[path], ...node })
    }
  }

  /** Signals only the started processes, so that `quorate ensemble` stops its members itself. @returns the output */
  stop(): Promise<string> {
    for (const { child } of this.programs) child.kill('SIGTERM')
    return this.#finalOutput()
  }

  /** @returns the output */
  kill(): Promise<string> {
    for (const program of this.programs) program.signal('SIGKILL')
    return this.#finalOutput()
  }

  async #finalOutput(): Promise<string> {
    await Promise.all(this.programs.map(({ exited }) => exited))
    return this.programs.map(({ output, errors }) => output + errors).join('')
  }
}
