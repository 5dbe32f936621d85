/** The unpacked fixtures of one release, and the ways to start servers on them. Relative paths refer to their directory. */
import { createHash } from 'node:crypto'
import { cpSync, mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterEach } from 'node:test'
import type { ChildProgram } from '../../../harness/child-program.ts'
import { freePorts } from '../../../harness/ports.ts'
import { runChecked } from '../../../harness/run-program.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'
import {
  BuiltCommand,
  type Properties,
  serverVariables,
  superuser,
  type Variables,
} from '../built-command.ts'
import { dataArchiveOf } from '../release-table.ts'
import type { NodesByPath } from './fixture-session.ts'
import { Servers } from './servers.ts'
import { openHistory } from '../../../harness/server-process.ts'

export interface Tree {
  readonly nodes: NodesByPath
}

export interface ServerSettings {
  /** Each is `KEY=VALUE`. */
  readonly keys?: readonly string[]
  readonly flags?: readonly string[]
  readonly properties?: Properties
}

/** With the defaults, changes would expire and a backup would fall due as the fixtures grow older. */
export const century = '36500d'

/** The text files that may hold `@ROOT@`, `@PORTn@` or `@SIGNATURE@`. */
export const templates: RegExp =
  /\/(zoo\.cfg|ensemble\.json|backups\.json|quorate\.lastlog|membership[^/]*|quorate-members-\w+\.json)$/

export function loginVariables(login: string | undefined): Variables {
  if (login === undefined) return {}
  const [user, password] = login.split(':')
  return { QUORATE_DIGEST_USER: user, QUORATE_DIGEST_PASSWORD: password }
}

export function filesIn(folder: string, pattern: RegExp): readonly string[] {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true })
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((file) => pattern.test(file))
}

/** The zxid in the name of a log or a snapshot. */
export function zxidOf(file: string): number {
  return Number.parseInt(file.split('.').at(-1)!, 16)
}

/** The checksum in the first line of a generated zoo.cfg. */
function signatureOf(text: string): string {
  const body = text.slice(text.indexOf('\n') + 1)
  return createHash('sha256').update(body).digest('hex').slice(0, 16)
}

export class Fixtures extends BuiltCommand {
  /** Machine `n` has the client port `3n`, the quorum port `3n + 1` and the election port `3n + 2`. `@PORTn@` is one of these. */
  readonly ports: readonly number[]
  /** A copy on which no server has run. */
  readonly untouched: string
  readonly #programs: ChildProgram[] = []

  private constructor(parent: string, ports: readonly number[]) {
    super(join(parent, 'fixtures'))
    this.untouched = join(parent, 'untouched')
    this.ports = ports
    mkdirSync(this.directory)
  }

  static async empty(): Promise<Fixtures> {
    return new Fixtures(realpathSync(scratchDirectory('fixtures')), await freePorts(12))
  }

  static async unpack(archive: string): Promise<Fixtures> {
    const fixtures = await Fixtures.empty()
    const { directory, ports, untouched } = fixtures
    await runChecked(['tar', '-xzf', archive, '-C', directory])
    for (const file of filesIn(directory, templates)) {
      const text = readFileSync(file, 'utf8')
        .replaceAll('@ROOT@', directory)
        .replaceAll(/@PORT(\d+)@/g, (_, index: string) => `${ports[Number(index)]}`)
      writeFileSync(file, text.replace('@SIGNATURE@', signatureOf(text)))
    }
    cpSync(directory, untouched, { recursive: true })
    return fixtures
  }

  /** For a test file. Its tests share the ports, so the processes of each are killed when it ends. */
  static async ofRelease(version: string): Promise<Fixtures> {
    const fixtures = await Fixtures.unpack(dataArchiveOf(version))
    afterEach(() => fixtures[Symbol.asyncDispose]())
    return fixtures
  }

  get port(): number {
    return this.ports[0]!
  }

  get clientPorts(): readonly number[] {
    return [0, 3, 6].map((index) => this.ports[index]!)
  }

  /** No fixture has both an admin port and a fourth machine. */
  adminPort(machine = 0): number {
    return this.ports[9 + machine]!
  }

  /** `HOST:QUORUM_PORT:ELECTION_PORT` */
  peerAddress(machine: number): string {
    return `127.0.0.1:${this.ports[3 * machine + 1]}:${this.ports[3 * machine + 2]}`
  }

  path(...names: readonly string[]): string {
    return join(this.directory, ...names)
  }

  write(name: string, lines: readonly string[]): void {
    mkdirSync(dirname(this.path(name)), { recursive: true })
    writeFileSync(this.path(name), `${lines.join('\n')}\n`)
  }

  /** The contents of `expected/NAME.json`, whose type depends on the fixture. */
  expected(name: string): unknown {
    return JSON.parse(readFileSync(this.path('expected', `${name}.json`), 'utf8'))
  }

  expectedNodes(name: string): NodesByPath {
    return (this.expected(name) as Tree).nodes
  }

  override async start(args: readonly string[], variables?: Variables): Promise<ChildProgram> {
    const program = await super.start(args, variables)
    this.#programs.push(program)
    return program
  }

  /** Runs a client command on the first server. @returns its output */
  client(args: readonly string[], login?: string): Promise<string> {
    return this.output([...args, '--server', `127.0.0.1:${this.port}`], loginVariables(login))
  }

  asSuperuser(...args: readonly string[]): Promise<string> {
    return this.client(args, superuser)
  }

  async serve(
    args: readonly string[],
    ports: readonly number[],
    settings: ServerSettings = {},
  ): Promise<Servers> {
    const { keys = [], flags = [], properties } = settings
    const allArgs = [...args, ...flags, ...keys.flatMap((key) => ['--set', key])]
    return new Servers([await this.start(allArgs, serverVariables(properties))], ports)
  }

  /** A server whose folder has a zoo.cfg. */
  configured(folder: string, settings?: ServerSettings): Promise<Servers> {
    return this.serve(['server', `${folder}/zoo.cfg`], [this.port], settings)
  }

  /** A server without a configuration file. */
  standalone(folder: string, settings: ServerSettings = {}): Promise<Servers> {
    // The fixtures' histories and cursors belong to clients without a verified login.
    const keys = [`quorate.history.maxAge=${century}`, openHistory, ...(settings.keys ?? [])]
    return this.serve(['server', '--data-dir', folder, ...addressFlags(this.port)], [this.port], {
      ...settings,
      keys,
    })
  }

  ensemble(folder: string, settings?: ServerSettings): Promise<Servers> {
    return this.serve(['ensemble', '--data-dir', folder], this.clientPorts, settings)
  }

  /** A machine of the cluster in `joined`. The first three have founded it. */
  machine(machine: number, secretFile: string, settings?: ServerSettings): Promise<Servers> {
    const port = this.ports[3 * machine]!
    const args = [
      'server',
      ...(machine < 3 ? ['--bootstrap'] : []),
      `--join=${this.clientPorts.map((seed) => `127.0.0.1:${seed}`).join()}`,
      `--join-secret-file=joined/${secretFile}`,
      `--data-dir=joined/machine${machine}`,
      `--advertise=${this.peerAddress(machine)}`,
      ...addressFlags(port),
    ]
    return this.serve(args, [port], settings)
  }

  /** A machine of a cluster that has zones and the autopilot. */
  zonedMachine(
    machine: number,
    { keys = [], properties = {} }: ServerSettings = {},
  ): Promise<Servers> {
    return this.machine(machine, 'join.secret', {
      flags: ['--zone', `zone-${machine}`],
      keys: ['quorate.autopilot=true', 'quorate.autopilot.stableAfterMs=500', ...keys],
      properties,
    })
  }

  /** Member 1, 2 or 3 of an ensemble with `server.N` lines. The fixture is only its data directory, `FOLDER/ID`. */
  member(folder: string, id: number): Promise<Servers> {
    const port = this.clientPorts[id - 1]!
    this.write(`${folder}/${id}.cfg`, [
      'tickTime=2000',
      'initLimit=10',
      'syncLimit=5',
      `dataDir=${this.path(folder, `${id}`)}`,
      'clientPortAddress=127.0.0.1',
      `clientPort=${port}`,
      ...[0, 1, 2].map((machine) => `server.${machine + 1}=${this.peerAddress(machine)}`),
    ])
    return this.serve(['server', `${folder}/${id}.cfg`], [port])
  }

  /** A server that creates an ensemble, unless it knows of one. Its join secret is in `founder`. */
  founder(folder: string): Promise<Servers> {
    const flags = [
      '--bootstrap',
      '--join-secret-file=founder/join.secret',
      `--advertise=${this.peerAddress(0)}`,
    ]
    return this.standalone(folder, { flags })
  }

  /** An empty ensemble of one member, because a shadow cannot follow a standalone server. */
  emptyEnsemble(folder: string): Promise<Servers> {
    this.write(`${folder}/myid`, ['1'])
    this.write(`${folder}/zoo.cfg`, [
      'tickTime=2000',
      'initLimit=10',
      'syncLimit=5',
      'standaloneEnabled=false',
      '4lw.commands.whitelist=*',
      `dataDir=${this.path(folder)}`,
      `server.1=${this.peerAddress(0)};127.0.0.1:${this.port}`,
    ])
    return this.configured(folder, { properties: promptRemoval })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await new Servers(this.#programs.splice(0), []).kill()
  }
}

/** Makes a server remove empty containers and due TTL nodes at once. */
export const promptRemoval: Properties = { 'znode.container.checkIntervalMs': 100 }

function addressFlags(port: number): readonly string[] {
  return ['--client-address', '127.0.0.1', '--client-port', `${port}`]
}
